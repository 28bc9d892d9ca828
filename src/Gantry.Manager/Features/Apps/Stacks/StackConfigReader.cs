using Gantry.Compose;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Orchestration.Planning;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Writes a stack as it is now as one compose file, which can be edited and deployed.</summary>
internal static class StackConfigReader
{
    /// <exception cref="ApiProblemException">The stack does not exist, or is being removed.</exception>
    public static async Task<StackConfig> ReadAsync(
        StateStore store,
        string name,
        ComposeOutputFormat format,
        CancellationToken ct
    )
    {
        // The services follow a deploy a moment later. A client that edits this text would otherwise undo that deploy.
        for (var state = store.Current; ; state = store.Current)
        {
            var stack = state.ResolveStack(name);
            if (stack.IsRemoved)
                throw ApiProblemFactory.CreateConflict($"Stack '{name}' is being removed.");
            if (stack.AppliedRevision == stack.Revision)
                return new StackConfig(
                    ComposeFileWriter.Write(DeployedStackReader.Read(state, name), format),
                    stack.Origin,
                    StackETag.Compute(stack)
                );
            ApiProblemFactory.ThrowIfRestoring(state);
            await store.WaitForChangeAsync(state.Revision, ct);
        }
    }
}
