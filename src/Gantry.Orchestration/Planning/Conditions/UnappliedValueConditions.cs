using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Secrets;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Conditions;

/// <summary>Names the new variables, secrets and configs that a stack runs without, because it has failed with them. Pure.</summary>
internal static class UnappliedValueConditions
{
    public static IEnumerable<Condition> Derive(Snapshot state)
    {
        var values = ListVariables(state).Concat(ListSecrets(state));
        foreach (var stack in values.GroupBy(value => value.Stack).OrderBy(stack => stack.Key, StringComparer.Ordinal))
            yield return new Condition(
                Condition.OfStack,
                stack.Key,
                ConditionType.NotApplied,
                ConditionReason.RolledBack,
                $"The last change of {string.Join(", ", stack.Select(value => value.Name))} has failed, and the previous value is in use.",
                $"To try again, or to go back for good, set it again: {stack.First().Command}"
            )
            {
                Stack = stack.Key,
            };
    }

    private static IEnumerable<UnappliedValue> ListVariables(Snapshot state) =>
        from stored in state.GetAll<StackEnvironment>()
        where stored.NotApplied is not null
        from name in stored.NotApplied!.Except(
            state.FindByName<GitSource>(stored.Stack)?.FindOpenAttempt()?.Names ?? []
        )
        select new UnappliedValue(stored.Stack, $"variable {name}", $"gantry env set -p {stored.Stack} {name}");

    private static IEnumerable<UnappliedValue> ListSecrets(Snapshot state) =>
        from secret in state.Secrets
        from stack in secret.FailedIn ?? []
        where
            state.FindSecret(secret.Kind, secret.Name)?.Version == secret.Version
            && HasOlderVersion(state, stack, secret)
        let kind = SecretKindNames.Format(secret.Kind)
        select new UnappliedValue(stack, $"{kind} {secret.Name}", $"gantry {kind} set {secret.Name}");

    private static bool HasOlderVersion(Snapshot state, string stack, StoredSecretVersion secret) =>
        state
            .GetServices(stack)
            .Where(service => service is { IsRemoved: false, OneOffOf: null })
            .SelectMany(service => service.FileSpec.Container.GetGrants(secret.Kind))
            .Any(grant => grant.Source == secret.Name && grant.Version < secret.Version);

    private sealed record UnappliedValue(string Stack, string Name, string Command);
}
