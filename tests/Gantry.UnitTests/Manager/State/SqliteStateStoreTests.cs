namespace Gantry.UnitTests.Manager.State;

public sealed class SqliteStateStoreTests() : StateStoreContract(TestedBackend.Sqlite());
