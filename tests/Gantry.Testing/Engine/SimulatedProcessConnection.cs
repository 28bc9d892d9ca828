namespace Gantry.Testing.Engine;

/// <summary>The connection to a simulated process: returns its complete output and accepts any input.</summary>
internal sealed class SimulatedProcessConnection(byte[] output) : MemoryStream(output, writable: false)
{
    public override bool CanWrite => true;

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        ValueTask.CompletedTask;
}
