namespace Gantry.UnitTests.Store;

public sealed class MemoryStoreWriterTests() : StoreWriterContract(TestedBackend.Memory());
