namespace Gantry.UnitTests.Manager.State;

public sealed class MemoryStoreWriterTests() : StoreWriterContract(TestedBackend.Memory());
