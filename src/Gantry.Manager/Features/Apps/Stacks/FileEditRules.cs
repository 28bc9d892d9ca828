using Gantry.Compose.Editing;
using Gantry.Model.Api;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Rules for a stack that is deployed from a folder, and whose files were also edited in the cluster. Pure.</summary>
internal static class FileEditRules
{
    private const int MaxPathsShown = 5;

    /// <param name="last">The files of the newest revision; null if the stack is not deployed.</param>
    /// <returns>The edits to store with the request's files, and what to tell its sender.</returns>
    public static (FileEdits? Edits, WarningGroup? Warning) Apply(
        Snapshot state,
        StackSpec stack,
        Bundle? last,
        DeployRequest request
    )
    {
        if (last is null || request.Run is not null)
            return default;
        if (request.KeepsFiles)
            return IsFromFolder(state, stack.Name, last) ? AddEdits(last, request.Bundle) : default;
        if (last.Edits is null || FileEditTracker.FindMissing(last.Edits, request.Bundle) is not { } missing)
            return default;

        var kept = FileEditTracker.Filter(missing, path => !IsDeployed(path));
        if (FileEditTracker.Filter(missing, IsDeployed) is not { } replaced)
            return (kept, null);
        var message =
            $"These settings of {stack.Name} were changed in the web UI, and this deploy replaces them: {FormatPaths(replaced)}. "
            + "To keep them, copy them from the stack's files in the web UI.";
        return (kept, new(WarningGroup.ReplacedEdits, [message]));

        bool IsDeployed(string path) =>
            request.Bundle.Selection is null
            || stack.Services.Any(service => path.StartsWith($"services.{service.Name}.", StringComparison.Ordinal));
    }

    private static bool IsFromFolder(Snapshot state, string stack, Bundle last) =>
        last.ProjectDirectory is not null
        && state.FindStack(stack) is { Origin.IsGenerated: false }
        && state.FindByName<GitSource>(stack) is null;

    private static (FileEdits?, WarningGroup?) AddEdits(Bundle last, Bundle edited)
    {
        var edits = FileEditTracker.Add(last, edited);
        if (edits is null || ReferenceEquals(edits, last.Edits))
            return (edits, null);
        var message =
            $"This stack was deployed from the folder {last.ProjectDirectory}. Make the same change there. "
            + "Otherwise the next deploy from that folder asks, and then replaces it.";
        return (edits, new(WarningGroup.Status, [message]));
    }

    private static string FormatPaths(FileEdits edits)
    {
        var paths = edits.Added.Concat(edits.Removed).Select(setting => setting.Path).Distinct().ToList();
        return string.Join(", ", paths.Take(MaxPathsShown)) + (paths.Count > MaxPathsShown ? ", …" : "");
    }
}
