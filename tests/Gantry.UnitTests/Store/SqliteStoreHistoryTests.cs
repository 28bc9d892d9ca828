namespace Gantry.UnitTests.Store;

public sealed class SqliteStoreHistoryTests() : StoreHistoryContract(TestedBackend.Sqlite());
