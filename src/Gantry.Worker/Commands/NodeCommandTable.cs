using Gantry.Model.NodeOperations;
using Gantry.Wire;

namespace Gantry.Worker.Commands;

/// <summary>The handler of each type of command. Handlers report a failure by throwing.</summary>
internal sealed class NodeCommandTable
{
    private readonly Dictionary<Type, Func<NodeCommand, NodeCall, Task<NodeCommandResponse>>> _handlers = [];

    /// <summary>Makes a command without a handler fail every test that starts a worker.</summary>
    public void ThrowIfIncomplete()
    {
        if (typeof(NodeCommand).GetNestedTypes().Except(_handlers.Keys).FirstOrDefault() is { } missing)
            throw new InvalidOperationException($"Command {missing.Name} has no handler.");
    }

    public void Add<TCommand, TResult>(Func<TCommand, NodeCall, Task<TResult>> run)
        where TCommand : NodeCommand<TResult> =>
        _handlers.Add(typeof(TCommand), async (command, call) =>
            NodeCommandResponse.FromResult(await run((TCommand)command, call))
        );

    public void Add<TCommand>(Func<TCommand, NodeCall, Task> run)
        where TCommand : NodeCommand<NoResult> => AddWithoutResult(run);

    public void AddStream<TCommand>(Func<TCommand, Stream, CancellationToken, Task> run)
        where TCommand : StreamCommand =>
        AddWithoutResult<TCommand>((command, call) => run(command, call.Stream, call.Aborted));

    public Task<NodeCommandResponse> RunAsync(NodeCommand command, NodeCall call) =>
        _handlers[command.GetType()](command, call);

    private void AddWithoutResult<TCommand>(Func<TCommand, NodeCall, Task> run)
        where TCommand : NodeCommand => _handlers.Add(typeof(TCommand), async (command, call) =>
        {
            await run((TCommand)command, call);
            return new NodeCommandResponse();
        });
}

/// <summary>One call from the manager.</summary>
/// <param name="Aborted">Cancelled when the manager no longer waits for the result.</param>
internal sealed record NodeCall(Stream Stream, CancellationToken Aborted)
{
    /// <summary>Adds a line to the output of the operation.</summary>
    public Task LogAsync(string line) => new NodeCommandResponse { Output = line }.WriteAsync(Stream, Aborted);

    /// <summary>Sets the progress of the operation.</summary>
    public Task ReportAsync(TransferProgress progress) =>
        new NodeCommandResponse { Progress = progress }.WriteAsync(Stream, Aborted);
}
