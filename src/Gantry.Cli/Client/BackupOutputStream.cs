using Gantry.Cli.Output;
using Gantry.Host.Streams;

namespace Gantry.Cli.Client;

/// <summary>Reports a failed write with its destination, so that it is not mistaken for a lost connection.</summary>
internal sealed class BackupOutputStream(Stream inner, string destination) : UnseekableStream
{
    public override bool CanRead => false;

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            await inner.WriteAsync(buffer, cancellationToken);
        }
        catch (IOException ex)
        {
            throw new CliException(ExitCode.Error, $"Cannot write {destination}: {ex.Message}", cause: ex);
        }
    }
}
