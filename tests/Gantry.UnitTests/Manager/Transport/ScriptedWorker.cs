using System.Text.Json;
using Gantry.Host.Streams;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Ids;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.UnitTests.Manager.Transport;

/// <summary>A worker's stream that answers the command that the manager writes to it.</summary>
/// <param name="answer">Returns the result, a whole <see cref="NodeCommandResponse"/>, or a stream with what the worker sends.</param>
internal sealed class ScriptedWorker(Func<NodeCommand, object> answer) : UnseekableStream
{
    private readonly MemoryStream _response = new();
    private Stream? _data;

    public static NodeClient CreateClient(
        StateStore store,
        Func<NodeId, NodeCommand, object> answer,
        TimeProvider time
    ) => new(store, (node, _) => Task.FromResult<Stream>(new ScriptedWorker(command => answer(node, command))), time);

    /// <summary>Closes the stream of any other command.</summary>
    public static object AcceptLogins(NodeCommand command) =>
        command is NodeCommand.CheckLogin ? new NodeCommandResponse() : Null;

    /// <inheritdoc cref="AcceptLogins"/>
    public static object ResolveImages(NodeCommand command, object digest) =>
        command is NodeCommand.ResolveImage ? digest : AcceptLogins(command);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        (_response.Position < _response.Length ? _response : _data!).ReadAsync(buffer, cancellationToken);

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        if (_data is not null)
        {
            await _data.WriteAsync(buffer, cancellationToken);
            return;
        }

        var command = JsonWithoutDefaults.Read<NodeCommand>(buffer.Span[sizeof(int)..]);
        var result = answer(command);
        _data = result as Stream ?? Null;
        if (ToResponse(command, result) is { } response)
            await response.WriteAsync(_response, cancellationToken);
        _response.Position = 0;
    }

    protected override void Dispose(bool disposing)
    {
        _data?.Dispose();
        _response.Dispose();
        base.Dispose(disposing);
    }

    private static NodeCommandResponse? ToResponse(NodeCommand command, object result) =>
        result switch
        {
            Stream => command is StreamCommand ? new() : null,
            NodeCommandResponse response => response,
            _ => new()
            {
                Result = JsonSerializer.SerializeToElement(
                    result,
                    command.GetType().BaseType!.GenericTypeArguments[0],
                    JsonWithoutDefaults.Options
                ),
            },
        };
}
