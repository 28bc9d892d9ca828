using Gantry.Model.Api;
using Gantry.Model.Secrets;

namespace Gantry.Orchestration.Dangers;

/// <summary>Finds the secrets that a change generates for restored data, which may need their earlier values. Pure.</summary>
internal static class NewSecretFinder
{
    public static IEnumerable<SuspectedDanger> Find(DeclaredStack before, DeclaredStack after)
    {
        // A stored secret that is not generated must exist before the change.
        var generated = after
            .Services.SelectMany(service => service.Container.Secrets, (_, grant) => grant.Source)
            .Distinct()
            .Where(name => before.State.FindSecret(SecretKind.Secret, name) is null)
            .Where(name => after.State.FindSecret(SecretKind.Secret, name) is { IsStored: true })
            .ToList();
        if (generated.Count == 0)
            return [];

        var restored = after
            .State.Nodes.SelectMany(node => node.VolumeCopies)
            .Where(copy => copy.IsRestored)
            .Select(copy => copy.Name)
            .Where(volume => after.FindUser(volume) is not null && before.FindUser(volume) is null)
            .Distinct()
            .Order(StringComparer.Ordinal)
            .ToList();
        return restored.Count == 0 ? [] : generated.Select(secret => Create(after.Name, secret, restored));
    }

    private static SuspectedDanger Create(string stack, string secret, List<string> restored)
    {
        var volumes = string.Join(", ", restored);
        var arguments = secret.StartsWith($"{stack}_", StringComparison.Ordinal)
            ? $"{secret[(stack.Length + 1)..]} -p {stack}"
            : $"{secret} -p {stack}";
        return new(
            Danger.NewSecret,
            secret,
            $"The secret {secret} would get a new random value, but the restored data in volume {volumes} may need the earlier one. "
                + $"Set that value first: 'gantry secret set {arguments}'. A container of the original stack has it in /run/secrets."
        )
        {
            CopyId = volumes,
        };
    }
}
