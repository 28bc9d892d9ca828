using System.Text.Json;
using System.Text.Json.Nodes;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Dangers;
using Gantry.Wire;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>
/// Applies a change to the services as they run: each gets the settings in which the files differ before and after the change, and
/// keeps all others. Pure. See decision 0098.
/// </summary>
/// <param name="Before">The parsed files without the change.</param>
/// <param name="After">The parsed files with it.</param>
internal sealed record StackAmendment(DeployCause.Amendment Cause, StackSpec Before, StackSpec After)
{
    private readonly Dictionary<string, ServiceSpec> _before = Before.Services.ToDictionary(spec => spec.Name);
    private readonly Dictionary<string, ServiceSpec> _after = After.Services.ToDictionary(spec => spec.Name);

    /// <summary>Marks a new revision as one that was made from the running services, with the files of another.</summary>
    public static StackRevision Mark(StackRevision revision, StackRevision files, DeclaredStack running) =>
        revision with
        {
            IsAmendment = true,
            FilesOf = files.GetFilesRevision(),
            DiffersFromFiles = files.DiffersFromFiles || Differs(files, running),
        };

    /// <param name="resolved"><see cref="After"/>, with its mounts, images and secrets resolved.</param>
    public StackSpec Apply(DeclaredStack running, StackSpec resolved)
    {
        var specs = running.Services.ToDictionary(service => service.Name, service => service.FileSpec);
        foreach (var removed in _before.Keys.Except(_after.Keys))
            specs.Remove(removed);
        foreach (var spec in resolved.Services)
        {
            // A service that a user has removed does not return.
            if (!_before.ContainsKey(spec.Name))
                specs[spec.Name] = spec;
            else if (specs.TryGetValue(spec.Name, out var current))
                specs[spec.Name] = Amend(current, spec);
        }

        return KeptServices.Add(running.State, resolved with { Services = [] }, [.. specs.Values]);
    }

    /// <summary>Lists the running services that the files do not have, such as those of other profiles.</summary>
    public List<string> ListKept(StackSpec amended) =>
        [.. amended.Services.Select(spec => spec.Name).Except(_after.Keys)];

    /// <summary>Lists the services that run a built image, and whose <c>build</c> section the change alters.</summary>
    public List<string> ListOutdatedBuilds(DeclaredStack running) =>
        [
            .. from service in running.Services
            let before = _before.GetValueOrDefault(service.Name)?.Build
            let after = _after.GetValueOrDefault(service.Name)?.Build
            where service.FileSpec.Container.BuiltImage is not null && !PreDeployJob.Matches(service.FileSpec)
            where
                before is not null
                && after is not null
                && JsonWithoutDefaults.Write(before) != JsonWithoutDefaults.Write(after)
            orderby service.Name
            select service.Name,
        ];

    private ServiceSpec Amend(ServiceSpec running, ServiceSpec resolved)
    {
        var (before, after) = (_before[resolved.Name], _after[resolved.Name]);
        var amended = Merge(ToJson(before), ToJson(after), ToJson(resolved), ToJson(running))
            .Deserialize(JsonWithoutDefaults.GetTypeInfo<ServiceSpec>())!;
        var namesImage =
            before.Container.Image != after.Container.Image
            || (Cause is DeployCause.Redeploy && running.Container.Image == after.Container.Image);
        return SecretVersionSelector.CopyVersions(namesImage ? amended.CopyImageFrom(resolved) : amended, resolved);
    }

    private static JsonNode? ToJson(ServiceSpec spec) =>
        JsonSerializer.SerializeToNode(spec, JsonWithoutDefaults.GetTypeInfo<ServiceSpec>());

    // A list counts as one setting.
    private static JsonNode? Merge(JsonNode? before, JsonNode? after, JsonNode? resolved, JsonNode? running)
    {
        if (JsonNode.DeepEquals(before, after))
            return running?.DeepClone();
        if (resolved is not JsonObject next || running is not JsonObject current)
            return resolved?.DeepClone();

        var merged = new JsonObject();
        foreach (var name in next.Concat(current).Select(member => member.Key).Distinct().Order(StringComparer.Ordinal))
        {
            if (Merge(before?[name], after?[name], next[name], current[name]) is { } value)
                merged[name] = value;
        }

        return merged;
    }

    // A new digest of a tag, or a new value of a secret, is what the files ask for.
    private static bool Differs(StackRevision files, DeclaredStack running) =>
        (files.Prune && running.Services.Count > files.Services.Count)
        || files.Services.Any(spec =>
            running.Find(spec.Name)?.FileSpec is not { } current
            || FailedReleaseQueries.ComputeHashWithoutDigest(current)
                != FailedReleaseQueries.ComputeHashWithoutDigest(SecretVersionSelector.CopyVersions(spec, current))
        );
}
