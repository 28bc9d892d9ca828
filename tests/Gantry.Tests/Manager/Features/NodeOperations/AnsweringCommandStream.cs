using Gantry.Model.NodeOperations;

namespace Gantry.Tests.Manager.Features.NodeOperations;

/// <summary>A worker's stream that answers the command that the manager writes to it.</summary>
internal sealed class AnsweringCommandStream(Func<NodeCommand, NodeCommandMessage> answer) : MemoryStream
{
    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        using var request = new MemoryStream(buffer.ToArray());
        using var response = new MemoryStream();
        var command = (await NodeCommandMessage.ReadAsync(request, cancellationToken)).Command!;
        await answer(command).WriteAsync(response, cancellationToken);
        response.WriteTo(this);
        Position = 0;
    }
}
