using Gantry.Model.Services;

namespace Gantry.Manager.Changes;

/// <summary>
/// Describes what <c>scale</c> and <c>update</c> changed. Shows only the names of variables: their values may be
/// secrets.
/// </summary>
internal static class ServiceOverrideFormatter
{
    private const string OverrideNote = "(set by scale or update)";

    public static IEnumerable<string> Format(Service service)
    {
        var (file, overrides) = (service.FileSpec, service.Overrides);
        if (overrides.Replicas is { } replicas)
            yield return $"replicas {replicas} ({(file.Autoscale is null ? $"file: {file.Replicas}" : "autoscaling is paused")})";
        if (overrides.Image is { } image)
            yield return $"image {image} (file: {file.Container.Image})";
        foreach (var name in overrides.EnvAdd.Keys.Order(StringComparer.Ordinal))
            yield return $"environment +{name}";
        foreach (var name in overrides.EnvRemove.Order(StringComparer.Ordinal))
            yield return $"environment -{name}";
    }

    /// <summary>
    /// The overrides that the next deploy discards, one sentence each. Overrides that match the new file are not
    /// listed.
    /// </summary>
    public static IEnumerable<string> DescribeDiscarded(Service service, ServiceSpec next) =>
        [.. DescribeDiscardedSettings(service, next), .. DescribeDiscardedVariables(service, next)];

    private static IEnumerable<string> DescribeDiscardedSettings(Service service, ServiceSpec next)
    {
        var overrides = service.Overrides;
        if (overrides.Replicas is not null && next.Autoscale is not null)
            yield return $"{service.FullName}: autoscaling resumes from {next.Autoscale.Clamp(service.Spec.Replicas)} replicas.";
        else if (overrides.Replicas is { } replicas && replicas != next.Replicas)
            yield return $"{service.FullName}: replicas {replicas} {OverrideNote} replaced by {next.Replicas} from the compose file.";
        if (overrides.Image is { } image && image != next.Container.Image)
            yield return $"{service.FullName}: image {image} {OverrideNote} replaced by {next.Container.Image} from the compose file.";
        else if (overrides.ImageDigest is { } digest && digest != next.Container.ImageDigest)
            yield return $"{service.FullName}: digest {digest} of image {overrides.Image} {OverrideNote} replaced by {next.Container.ImageDigest}.";
    }

    private static IEnumerable<string> DescribeDiscardedVariables(Service service, ServiceSpec next)
    {
        var (overrides, environment) = (service.Overrides, next.Container.Environment);
        foreach (var (name, value) in overrides.EnvAdd.OrderBy(v => v.Key, StringComparer.Ordinal))
        {
            if (!environment.TryGetValue(name, out var rawText))
                yield return $"{service.FullName}: variable {name} {OverrideNote} removed, because it is not in the compose file.";
            else if (rawText != value)
                yield return $"{service.FullName}: variable {name} {OverrideNote} reset to the value from the compose file.";
        }

        foreach (var name in overrides.EnvRemove.Where(environment.ContainsKey).Order(StringComparer.Ordinal))
            yield return $"{service.FullName}: variable {name}, which 'gantry service update' had removed, is restored from the compose file.";
    }
}
