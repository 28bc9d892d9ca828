using Gantry.Manager.Crypto;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>
/// Finds placeholders in templated secrets and configs that no task could expand. Without it, each task would fail on
/// its node.
/// </summary>
internal static class SecretTemplateChecks
{
    private const int MaxShownLength = 80;

    /// <param name="pendingValues">Values that are about to be stored; all others are in the state.</param>
    /// <returns>One sentence for each such placeholder.</returns>
    public static IEnumerable<string> ValidateService(
        Snapshot state,
        DataKeyCipher cipher,
        ServiceSpec service,
        IReadOnlyList<EncryptedSecretValue> pendingValues
    )
    {
        foreach (var kind in (SecretKind[])[SecretKind.Secret, SecretKind.Config])
        {
            foreach (var mount in service.Container.GetGrants(kind).Where(g => g.TemplateLabels is not null))
            {
                // A missing secret is reported by SecretVersionSelector.
                var value = pendingValues.FirstOrDefault(d => d.Kind == kind && d.Name == mount.Source)?.Sealed
                    ?? state.FindSecret(kind, mount.Source)?.Sealed;
                foreach (
                    var placeholder in value is null
                        ? []
                        : SecretOrConfigTemplate.Parse(cipher.Open(value)).Placeholders
                )
                {
                    if (Validate(placeholder, service, mount) is { } problem)
                        yield return $"Line {placeholder.Line} of the {SecretKindNames.Format(kind)} {mount.Source} contains {Truncate(placeholder.Written)}{problem}";
                }
            }
        }
    }

    /// <summary>Checks a new value for the services that use it as a template.</summary>
    /// <returns>An error message; null when there is nothing wrong.</returns>
    public static string? Validate(Snapshot state, DataKeyCipher cipher, EncryptedSecretValue encrypted)
    {
        var problems = SecretConsumerFinder
            .FindServices(state, encrypted.Kind, encrypted.Name)
            .SelectMany(s => ValidateService(state, cipher, s.Spec, [encrypted]))
            .Distinct()
            .ToList();
        return problems.Count > 0 ? string.Join(" ", problems) : null;
    }

    private static string? Validate(TemplatePlaceholder placeholder, ServiceSpec service, SecretOrConfigMount mount) =>
        placeholder switch
        {
            { Kind: TemplatePlaceholderKind.Unsupported } =>
                ", which Gantry does not support. Templates can only have placeholders, such as {{.Task.Slot}}, {{env \"NAME\"}} or {{secret \"TARGET\"}}, and {{if}} … {{else}} … {{end}} with eq, ne, not, and, or. Write braces as {{\"{{\"}}.",
            { Kind: TemplatePlaceholderKind.Unclosed } => ", which is not closed. Write braces as {{\"{{\"}}.",
            { Kind: TemplatePlaceholderKind.Label }
                when mount.TemplateLabels?.ContainsKey(placeholder.Name) is not true =>
                $", but service '{service.Name}' has no such label. Add it under 'deploy.labels'.",
            { Kind: TemplatePlaceholderKind.Secret or TemplatePlaceholderKind.Config }
                when placeholder.FindGrant(service.Container) is null =>
                $", but service '{service.Name}' has no secret or config with this target. Add it to the service.",
            _ => null,
        };

    private static string Truncate(string rawText) =>
        rawText.Length <= MaxShownLength ? rawText : rawText[..MaxShownLength] + "…";
}
