using System.Buffers;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>
/// Rents whole blocks, as the pool of Kestrel's sockets does. The shared pool may return an empty buffer, with which a write to
/// an aborted response throws.
/// </summary>
internal sealed class BlockMemoryPool : MemoryPool<byte>
{
    public static BlockMemoryPool Instance { get; } = new();

    public override int MaxBufferSize => 4096;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) =>
        Shared.Rent(Math.Max(minBufferSize, MaxBufferSize));

    protected override void Dispose(bool disposing) { }
}
