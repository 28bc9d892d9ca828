namespace Gantry.UnitTests.Store;

public sealed class SqliteStateStoreTests() : StateStoreContract(TestedBackend.Sqlite());
