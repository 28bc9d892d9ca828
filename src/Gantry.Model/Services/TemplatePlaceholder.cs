using Gantry.Model.Secrets;

namespace Gantry.Model.Services;

/// <summary>A placeholder in a secret or config template.</summary>
/// <param name="Name">The name that the placeholder refers to. Its meaning depends on <paramref name="Kind"/>.</param>
/// <param name="Written">As in the value, with its braces.</param>
/// <param name="Line">1-based.</param>
public sealed record TemplatePlaceholder(TemplatePlaceholderKind Kind, string Name, string Written, int Line)
{
    /// <summary>The condition of <c>if</c> and <c>else if</c>; null for all others.</summary>
    public TemplateCondition? Condition { get; init; }

    /// <returns>
    /// The secret or config that it refers to; null when the container has none at this target, or it refers to
    /// something else.
    /// </returns>
    public (SecretKind Kind, SecretOrConfigMount Grant)? FindGrant(ContainerSpec container)
    {
        if (Kind is not (TemplatePlaceholderKind.Secret or TemplatePlaceholderKind.Config))
            return null;
        var (kind, mounts, folder) =
            Kind == TemplatePlaceholderKind.Secret
                ? (SecretKind.Secret, container.Secrets, SecretOrConfigMount.SecretFolder)
                : (SecretKind.Config, container.Configs, "/");
        var target = Name.StartsWith('/') ? Name : folder + Name;
        return mounts.FirstOrDefault(g => g.Target == target) is { } mount ? (kind, mount) : null;
    }
}
