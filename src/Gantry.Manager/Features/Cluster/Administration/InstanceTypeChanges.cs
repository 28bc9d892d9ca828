using System.Text.RegularExpressions;
using Gantry.Model.Api;
using Gantry.Model.Settings;

namespace Gantry.Manager.Features.Cluster.Administration;

/// <summary>Adds and removes the types that administrators define. Pure.</summary>
internal static partial class InstanceTypeChanges
{
    /// <summary>The smallest memory limit that Docker accepts.</summary>
    private const long MinMemoryBytes = 6 << 20;

    /// <returns>Null if the request is valid.</returns>
    public static string? Validate(ClusterSettings settings, ClusterUpdateRequest request) =>
        request.TypeRemove?.Except(settings.Types?.Select(type => type.Name) ?? []).FirstOrDefault() is { } unknown
            ? $"No administrator has defined a type '{unknown}'. See 'gantry cluster inspect'."
            : request.TypeAdd?.Select(Validate).FirstOrDefault(problem => problem is not null);

    /// <returns>The same object if nothing changes.</returns>
    public static IReadOnlyList<InstanceType>? Merge(IReadOnlyList<InstanceType>? types, ClusterUpdateRequest request)
    {
        var merged = (request.TypeAdd ?? [])
            .Reverse()
            .UnionBy((types ?? []).ExceptBy(request.TypeRemove ?? [], type => type.Name), type => type.Name)
            .OrderBy(type => type.Name, StringComparer.Ordinal)
            .ToList();
        return merged.SequenceEqual(types ?? []) ? types : merged;
    }

    private static string? Validate(InstanceType type)
    {
        if (!NameRegex().IsMatch(type.Name) || InstanceType.BuiltIn.Any(builtIn => builtIn.Name == type.Name))
            return $"Invalid type name '{type.Name}': use at most 32 lower-case letters, digits, '.' and '-', and not the name of a built-in type.";
        return type is { Cpus: >= 0.01 and <= 4096, MemoryBytes: >= MinMemoryBytes }
            ? null
            : $"Type '{type.Name}' needs 0.01 to 4096 CPUs, and at least 6 MiB of memory.";
    }

    [GeneratedRegex(@"\A[a-z0-9.-]{1,32}\z")]
    private static partial Regex NameRegex();
}
