using System.Text.Json.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using static Gantry.Compose.Writing.ComposeDocumentBuilder;

namespace Gantry.Compose.Writing;

/// <summary>Writes the <c>build</c> section of a service.</summary>
internal static class BuildSectionWriter
{
    public static JsonObject ToJson(BuildSpec build, StackSpec stack) =>
        new JsonObject { ["context"] = WriteText(build.Context) }
            .Add("additional_contexts", build.AdditionalContexts.Count > 0, () => WriteTexts(build.AdditionalContexts))
            .Add("args", build.Args.Count > 0, () =>
                new JsonObject(
                    build.Args.Select(a => CreateMember(a.Key, a.Value is { } value ? WriteText(value) : null))
                )
            )
            .Add("cache_from", build.CacheFrom.Count > 0, () => WriteTexts(build.CacheFrom))
            .Add("cache_to", build.CacheTo.Count > 0, () => WriteTexts(build.CacheTo))
            .Add("dockerfile", build.Dockerfile is not null, () => WriteText(build.Dockerfile!))
            .Add("dockerfile_inline", build.DockerfileInline is not null, () => WriteText(build.DockerfileInline!))
            .Add("entitlements", build.Entitlements.Count > 0, () => WriteTexts(build.Entitlements))
            .Add("extra_hosts", build.ExtraHosts.Count > 0, () => WriteHosts(build.ExtraHosts))
            .Add("labels", build.Labels.Count > 0, () => WriteTexts(build.Labels))
            .Add("network", build.Network is not null, () => WriteText(build.Network!))
            .Add("no_cache", build.NoCache, () => true)
            .Add("no_cache_filter", build.NoCacheFilter.Count > 0, () => WriteTexts(build.NoCacheFilter))
            .Add("platforms", build.Platforms.Count > 0, () => WriteTexts(build.Platforms))
            .Add("privileged", build.Privileged, () => true)
            .Add("provenance", build.Provenance is not null, () => WriteText(build.Provenance!))
            .Add("pull", build.Pull, () => true)
            .Add("sbom", build.Sbom is not null, () => WriteText(build.Sbom!))
            .Add("secrets", build.Secrets.Count > 0, () =>
                new JsonArray([.. build.Secrets.Select(s => ToJson(s, stack))])
            )
            .Add("shm_size", build.ShmSizeBytes > 0, () => WriteBytes(build.ShmSizeBytes))
            .Add("ssh", build.Ssh.Count > 0, () => WriteTexts(build.Ssh))
            .Add("tags", build.Tags.Count > 0, () => WriteTexts(build.Tags))
            .Add("target", build.Target is not null, () => WriteText(build.Target!))
            .Add("ulimits", build.Ulimits.Count > 0, () => WriteUlimits(build.Ulimits));

    private static JsonObject ToJson(BuildSecret secret, StackSpec stack) =>
        new() { ["source"] = GetSecretKey(secret.Source, stack), ["target"] = WriteText(secret.Id) };
}
