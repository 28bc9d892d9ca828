namespace Gantry.UnitTests.Store;

public sealed class MemoryStoreHistoryTests() : StoreHistoryContract(TestedBackend.Memory());
