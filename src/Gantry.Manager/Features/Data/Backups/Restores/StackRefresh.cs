using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Secrets;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups.Restores;

/// <summary>What differs when the data of one stack is restored into another. Pure. See decision 0100.</summary>
/// <param name="stack">The stack that gets the data. It need not exist.</param>
internal sealed class StackRefresh(Snapshot state, DataKeyCipher cipher, string stack, List<BackupSelection> selections)
{
    private readonly Dictionary<string, List<string>> _generated = [];

    /// <returns>Null unless the request names a stack for the data.</returns>
    public static StackRefresh? Find(
        Snapshot state,
        DataKeyCipher cipher,
        RestoreBackupRequest request,
        List<BackupSelection> selections
    ) => request.As is { } name && selections[0].Targets[0] != name ? new(state, cipher, name, selections) : null;

    /// <summary>Gives secrets the values of others, and updates their services.</summary>
    public static void CopySecrets(ChangeContext change, IReadOnlyDictionary<string, string> sources)
    {
        foreach (var (name, from) in sources)
        {
            var state = change.Tx.State;
            if (
                state.FindSecret(SecretKind.Secret, from) is not { } value
                || state.FindSecret(SecretKind.Secret, name) is not { } old
                || old.Fingerprint == value.Fingerprint
            )
                continue;
            StoreSecretOperation.Store(change, old, new(SecretKind.Secret, name, value.Sealed, value.Fingerprint));
            change.RecordEvent(
                EventType.SecretSet,
                $"{change.Actor} gave secret {name} the value of {from}.",
                old.Stack
            );
        }
    }

    /// <summary>Whether a volume of the stack exists, and gets other data.</summary>
    public bool Replaces(string volume) =>
        state.FindStack(stack) is { IsRemoved: false } && state.FindVolume(volume)?.Stack == stack;

    /// <summary>The members of a store would exchange their data if they were restored one by one while they run.</summary>
    public bool NeedsStop() =>
        selections.CountBy(selection => selection.Backup.GetPlanId().Target).Any(service => service.Value > 1);

    /// <summary>Adds to a plan which secrets are copied with the data, or are not.</summary>
    public RestorePlan DescribeSecrets(RestorePlan plan, bool copiesSecrets)
    {
        if (ListSecrets() is not [_, ..] secrets)
            return plan;

        var effect =
            $"Stack {stack} gets the value of the secret {string.Join(", ", secrets)}, which its deployers can then read.";
        return copiesSecrets
            ? plan with
            {
                Effects = [.. plan.Effects, effect],
            }
            : RestoreWarning.AddAll(
                plan with
                {
                    UncopiedSecrets = secrets,
                },
                [
                    new(
                        DescribeUncopied(secrets),
                        $"To copy it, add --copy-secrets. The deployers of {stack} can then read it."
                    ),
                ]
            );
    }

    public Danger? FindDanger(bool copiesSecrets)
    {
        var advice = !copiesSecrets && ListSecrets() is [_, ..] uncopied ? $" {DescribeUncopied(uncopied)}" : "";
        var volumes = string.Join(", ", selections.SelectMany(selection => selection.Targets).Where(Replaces));
        return volumes == ""
            ? null
            : Danger.Create(
                Danger.ReplacedData,
                stack,
                $"Stack {stack} would get the data of {selections[0].Backup.Stack} in place of its own, in {volumes}. Its own is kept as a copy.{advice}"
            );
    }

    /// <summary>Finds the generated secrets that the services of a backup had, and for which the stack has other values.</summary>
    /// <returns>By the name of the stack's secret, that of the original.</returns>
    public Dictionary<string, string> FindSecrets(BackupSelection selection)
    {
        var origin = selection.Backup.Stack;
        var granted = state
            .GetServices(origin)
            .Where(service => selection.Backup.BelongsTo(service.FullName))
            .SelectMany(service => service.Container.Secrets, (_, grant) => grant.Source);
        return (
            from name in ListGenerated(origin).Intersect(granted)
            where name.StartsWith($"{origin}_", StringComparison.Ordinal)
            let own = state.FindSecret(SecretKind.Secret, stack + name[origin.Length..])
            where own?.Stack == stack && own.Fingerprint != state.FindSecret(SecretKind.Secret, name)?.Fingerprint
            select (own.Name, name)
        ).ToDictionary();
    }

    private List<string> ListSecrets() =>
        [.. selections.SelectMany(selection => FindSecrets(selection).Values).Distinct()];

    private string DescribeUncopied(IEnumerable<string> secrets) =>
        $"The data may need the generated secret {string.Join(", ", secrets)}, and {stack} has another value.";

    private List<string> ListGenerated(string origin)
    {
        if (!_generated.TryGetValue(origin, out var names))
            _generated[origin] = names = [.. ParseGenerated(origin)];
        return names;
    }

    private IEnumerable<string> ParseGenerated(string origin) =>
        state.FindRunningRevision(origin) is { } revision
        && UploadedComposeReader.Read(origin, cipher.OpenBundle(revision)) is ComposeReadOutcome.ParsedCompose files
            ? files.Stack.Secrets.Where(secret => secret.GeneratedLength is not null).Select(secret => secret.Name)
            : [];
}
