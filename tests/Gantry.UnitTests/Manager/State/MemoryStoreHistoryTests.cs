namespace Gantry.UnitTests.Manager.State;

public sealed class MemoryStoreHistoryTests() : StoreHistoryContract(TestedBackend.Memory());
