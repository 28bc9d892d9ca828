namespace Gantry.UnitTests.Store;

public sealed class SqliteStoreWriterTests() : StoreWriterContract(TestedBackend.Sqlite());
