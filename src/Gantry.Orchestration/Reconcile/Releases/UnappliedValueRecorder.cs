using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Orchestration.Reconcile.Releases;

/// <summary>Marks the variables and secrets that a rollback takes back, so that no other change tries them again. See decision 0098.</summary>
internal static class UnappliedValueRecorder
{
    public static void RecordVariables(Transaction tx, string stack, StackRelease failed)
    {
        if (failed.ChangedVariables is not { } names || tx.State.FindByName<StackEnvironment>(stack) is not { } stored)
            return;
        tx.Put(stored with { NotApplied = [.. (stored.NotApplied ?? []).Union(names)], Version = stored.Version + 1 });
    }

    /// <summary>Does nothing if the update has changed more than secrets and configs, because that may be why it has failed.</summary>
    public static void RecordSecrets(Transaction tx, Service failed, ContainerSpec restored)
    {
        var withOldValues = failed.Container with { Secrets = restored.Secrets, Configs = restored.Configs };
        if (CanonicalJson.ComputeHash(withOldValues) != CanonicalJson.ComputeHash(restored))
            return;
        var versions =
            from kind in new[] { SecretKind.Secret, SecretKind.Config }
            from grant in failed.Container.GetGrants(kind)
            where restored.GetGrants(kind).Any(old => old.Source == grant.Source && old.Version < grant.Version)
            select tx.State.FindSecret(kind, grant.Source, grant.Version);
        foreach (var version in versions.OfType<StoredSecretVersion>().ToList())
            tx.Put(version with { FailedIn = [.. (version.FailedIn ?? []).Union([failed.Stack])] });
    }
}
