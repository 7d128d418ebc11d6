package shop;

import java.nio.file.Path;
import liquibase.Scope;
import liquibase.command.CommandScope;
import liquibase.resource.DirectoryResourceAccessor;

/** Runs Liquibase's update on the changelog in its argument. JDBC_URL, JDBC_USER and JDBC_PASSWORD name the database. */
public class Update {
    public static void main(String[] args) throws Exception {
        // By default, Liquibase reports each command to its makers.
        System.setProperty("liquibase.analytics.enabled", "false");
        Scope.child(Scope.Attr.resourceAccessor, new DirectoryResourceAccessor(Path.of(".")), () -> {
            new CommandScope("update")
                .addArgumentValue("changelogFile", args[0])
                .addArgumentValue("url", System.getenv("JDBC_URL"))
                .addArgumentValue("username", System.getenv("JDBC_USER"))
                .addArgumentValue("password", System.getenv("JDBC_PASSWORD"))
                .execute();
        });
    }
}
