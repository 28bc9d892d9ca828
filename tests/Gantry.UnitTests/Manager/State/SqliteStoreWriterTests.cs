namespace Gantry.UnitTests.Manager.State;

public sealed class SqliteStoreWriterTests() : StoreWriterContract(TestedBackend.Sqlite());
