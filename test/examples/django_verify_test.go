//go:build verify

//verify:check manual/examples

package examples

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// ownSettings is what a user adds to the settings of a new project: the app and the database.
const ownSettings = `
from django_shop.settings import DATABASES
INSTALLED_APPS += ["django_shop"]
`

func TestDjangoTestsRunAsTheGuideSays(t *testing.T) {
	needServers(t)
	s := newShop(t)
	s.exec("ALTER ROLE owner CREATEDB")
	defer s.exec("ALTER ROLE owner NOCREATEDB")
	project := s.as("owner", python(t))
	file := func(name string) string { return filepath.Join(project.dir, name) }
	addSettings := func(text string) { write(t, file("mysite/settings.py"), read(t, file("mysite/settings.py"))+text) }
	shell := project.withEnv("PATH=" + filepath.Dir(binary) + ":" + filepath.Dir(project.args[0]) + ":" + os.Getenv("PATH"))
	shell.args = []string{"sh", "-c"}
	project.with("-m", "django", "startproject", "mysite", ".").run(t)
	addSettings(ownSettings)
	project.with("manage.py", "makemigrations", "django_shop").run(t)

	shell.with(block(t, "app-tests/django-table")).run(t)
	write(t, file("outbox_runner.py"), block(t, "app-tests/django-runner"))
	write(t, file("django_shop/tests.py"), block(t, "app-tests/django-test"))
	test := strings.TrimSpace(block(t, "app-tests/django-run"))
	require.Contains(t, shell.with(test).fail(t), `relation "outbox" does not exist`)

	addSettings(block(t, "app-tests/django-settings"))
	for _, flags := range []string{"", " --keepdb", " --keepdb"} { // The last run finds the outbox.
		require.Regexp(t, `Ran 1 test .*\s+OK`, shell.with(test+flags+" 2>&1").run(t))
	}

	project.remove(t, "django_shop/models.py", "::text")
	require.Contains(t, shell.with(test+" --keepdb").fail(t), "the JSON object must be str")
}
