namespace Gantry.UnitTests.Manager.State;

public sealed class SqliteStoreHistoryTests() : StoreHistoryContract(TestedBackend.Sqlite());
