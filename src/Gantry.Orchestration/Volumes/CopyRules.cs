using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>Finds what a copy of a cluster still shares with the original. Pure. See decision 0071.</summary>
internal static class CopyRules
{
    /// <summary>Returns the warnings for a change that starts the stack.</summary>
    public static IEnumerable<string> FindStartWarnings(Snapshot state, string stack)
    {
        if (state.Settings.Copy is not { } copy || state.FindStack(stack) is not { IsStopped: true })
            yield break;
        yield return $"Stack {stack} has the secrets of cluster {copy.Original}, of which this is a copy. It may mail real customers, and write to the external databases and buckets of production.";
        foreach (
            var name in state
                .GetServices(stack)
                .SelectMany(MountCoverage.GetWritten)
                .Distinct()
                .Where(name => IsRemote(state, name))
        )
            yield return $"Volume {name} is on a network storage, so stack {stack} may write to the data of production.";
    }

    /// <returns>Why a restore must not replace the data of the volume; null if it may.</returns>
    public static string? FindRestoreProblem(Snapshot state, string volume) =>
        state.Settings.Copy is { } copy && IsRemote(state, volume)
            ? $"Volume {volume} is on a network storage, which this copy may share with cluster {copy.Original}. Restore it with --as, and the other volumes by name."
            : null;

    private static bool IsRemote(Snapshot state, string name) =>
        state.FindVolume(name) is { Spec: { IsPersistent: true, SharedOn: null } } volume && !state.IsLocal(volume);
}
