// Changes an order and writes its event with node-postgres. Arguments: ORDER NOTE. DATABASE_URL names the database.
import pg from "pg";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });

async function setNote(id: string, note: string): Promise<void> {
  const client = await pool.connect();
  try {
    await client.query("BEGIN");
    await client.query("UPDATE orders SET note = $2 WHERE id = $1", [id, note]);
    await client.query("INSERT INTO outbox (key, payload) VALUES ($1, $2::text::json)", [id, JSON.stringify({ note })]);
    await client.query("COMMIT");
  } catch (error) {
    await client.query("ROLLBACK");
    throw error;
  } finally {
    client.release();
  }
}

await setNote(process.argv[2], process.argv[3]).finally(() => pool.end());
