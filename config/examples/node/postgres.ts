// Changes an order and writes its event with postgres.js. Arguments: ORDER NOTE. DATABASE_URL names the database.
import postgres from "postgres";

const sql = postgres(process.env.DATABASE_URL!);

async function setNote(id: string, note: string): Promise<void> {
  await sql.begin(async (tx) => {
    await tx`UPDATE orders SET note = ${note} WHERE id = ${id}`;
    await tx`INSERT INTO outbox (key, payload) VALUES (${id}, ${JSON.stringify({ note })}::text::json)`;
  });
}

await setNote(process.argv[2], process.argv[3]).finally(() => sql.end());
