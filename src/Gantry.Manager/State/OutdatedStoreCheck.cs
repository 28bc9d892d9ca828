using System.Text.Json;
using Gantry.Manager.State.Tables;
using Gantry.Model.NodeOperations;
using Gantry.Model.Sources;

namespace Gantry.Manager.State;

/// <summary>Refuses a store or a backup with objects that only build a920529f can convert. Pure.</summary>
internal static class OutdatedStoreCheck
{
    /// <param name="state">The objects of <paramref name="stored"/>, as this build reads them.</param>
    /// <exception cref="StoreOpenException">This build would act on an object without a part of it.</exception>
    public static void ThrowIfOutdated(StoredState stored, Snapshot state)
    {
        // Without the full name, a branch could take the place of a tag.
        if (state.GetAll<GitSource>().FirstOrDefault(IsUnpinned) is { } source)
            throw CreateError(
                $"The git source of stack {source.Stack}",
                $"run 'gantry source update {source.Stack} --ref {source.Settings.Ref}', or remove the source."
            );

        var operations = state.GetAll<NodeOperation>().ToList();
        foreach (var untyped in ListUntypedOperations(stored))
        {
            var name = $"Operation {untyped.Id} ({untyped.Type} of {untyped.Subject})";
            if (operations.Exists(other => other.Batch == untyped.Batch && other.IsActive))
                throw CreateError(name, "wait until 'gantry operation ls' shows that all operations have ended.");

            // Build a920529f converts an operation that has ended only in the backups that it makes.
            var isLatest = operations.FindLast(other => other.Subject == untyped.Subject)!.Batch == untyped.Batch;
            if (isLatest && untyped is { HasStopped: true, CanRetry: true })
                throw CreateError(
                    name,
                    "repeat the command that started the operation, or run 'gantry backup run' and restore that backup with this build."
                );
        }
    }

    private static bool IsUnpinned(GitSource source) => source is { PinnedRef: null, Settings.Ref: not null };

    /// <summary>Returns the operations whose input is in the member <c>values</c>, which this build does not read.</summary>
    private static IEnumerable<NodeOperation> ListUntypedOperations(StoredState stored)
    {
        var type = ObjectTypeRegistry.GetDescriptor<NodeOperation>();
        foreach (var row in stored.Objects.Where(row => row.Kind == type.Kind))
        {
            using var json = JsonDocument.Parse(row.Bytes);
            if (json.RootElement.TryGetProperty("values", out var values) && values.GetPropertyCount() > 0)
                yield return (NodeOperation)type.Read(row.Bytes);
        }
    }

    private static StoreOpenException CreateError(string subject, string step) =>
        new(
            $"{subject} was stored by a build before a920529f, and this build cannot convert it. Go through build a920529f: start the manager with it, and {step}"
        );
}
