using System.Globalization;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Projects;

/// <summary>Builds the arguments of <c>docker build</c> from a service's <c>build</c> section. Pure.</summary>
/// <param name="folder">The project folder; contexts and files are relative to it.</param>
/// <param name="secrets">The stack's secrets by name.</param>
/// <param name="bases">By service, the contexts that stand for the images that were just built.</param>
public sealed class DockerBuildCommandBuilder(
    string folder,
    IReadOnlyDictionary<string, SecretSpec> secrets,
    IReadOnlyDictionary<string, string> bases
)
{
    /// <summary>Docker reads the Dockerfile from standard input.</summary>
    private const string Inline = "-";

    /// <summary>
    /// Entitlement that compose requests for <c>privileged</c>. source: docker/compose pkg/compose/build_bake.go,
    /// bakeEntitlements
    /// </summary>
    private const string Insecure = "security.insecure";

    /// <param name="image">The tag for the image.</param>
    public IReadOnlyList<string> Build(BuildSpec build, string image)
    {
        var arguments = new List<string> { "build" };
        foreach (var name in build.Tags.Prepend(image))
            arguments.AddRange(["--tag", name]);
        if (ResolveDockerfile(build) is { } dockerfile)
            arguments.AddRange(["--file", dockerfile]);
        arguments.AddRange(
            build.Args.SelectMany(a => (string[])["--build-arg", a.Value is { } value ? $"{a.Key}={value}" : a.Key])
        );
        arguments.AddRange(build.Labels.SelectMany(l => (string[])["--label", $"{l.Key}={l.Value}"]));
        arguments.AddRange(build.CacheFrom.SelectMany(c => (string[])["--cache-from", c]));
        arguments.AddRange(build.CacheTo.SelectMany(c => (string[])["--cache-to", c]));
        arguments.AddRange(
            build.AdditionalContexts.SelectMany(c =>
                (string[])["--build-context", $"{c.Key}={ResolveAdditionalContext(c.Value)}"]
            )
        );
        arguments.AddRange(build.ExtraHosts.SelectMany(h => (string[])["--add-host", h]));
        arguments.AddRange(
            build.Ulimits.SelectMany(u =>
                (string[])["--ulimit", string.Create(CultureInfo.InvariantCulture, $"{u.Name}={u.Soft}:{u.Hard}")]
            )
        );
        arguments.AddRange(build.Secrets.SelectMany(s => (string[])["--secret", FormatSecret(s)]));
        arguments.AddRange(build.Ssh.SelectMany(s => (string[])["--ssh", s]));
        if (build.Platforms.Count > 0)
            arguments.AddRange(["--platform", string.Join(',', build.Platforms)]);
        if (build.Target is { } target)
            arguments.AddRange(["--target", target]);
        if (build.Network is { } network)
            arguments.AddRange(["--network", network]);
        if (build.ShmSizeBytes > 0)
            arguments.AddRange(["--shm-size", build.ShmSizeBytes.ToString(CultureInfo.InvariantCulture)]);
        if (build.Pull)
            arguments.Add("--pull");
        if (build.NoCache)
            arguments.Add("--no-cache");
        arguments.AddRange(build.NoCacheFilter.SelectMany(s => (string[])["--no-cache-filter", s]));
        arguments.AddRange(
            build
                .Entitlements.Concat(build.Privileged ? [Insecure] : [])
                .Distinct()
                .SelectMany(e => (string[])["--allow", e])
        );
        arguments.AddRange(
            FormatAttestation("--provenance", build.Provenance).Concat(FormatAttestation("--sbom", build.Sbom))
        );

        // After -- comes the context, which may start with a dash.
        arguments.AddRange(["--", ResolveContext(build.Context)]);
        return arguments;
    }

    /// <summary>
    /// Whether the build uses options that docker's legacy builder does not support, so that we can report it clearly.
    /// </summary>
    public static bool NeedsBuildKit(BuildSpec build) =>
        build.Secrets.Count > 0
        || build.Ssh.Count > 0
        || build.CacheTo.Count > 0
        || build.AdditionalContexts.Count > 0
        || build.Privileged
        || build.Entitlements.Count > 0
        || build.NoCacheFilter.Count > 0
        || (build.Provenance ?? build.Sbom) is not null;

    /// <summary>
    /// Returns the context for an image in a folder. For a name, BuildKit with containerd's image store would ask a registry
    /// first, and take the image that it finds there.
    /// </summary>
    /// <remarks>buildx 0.33 fails without a tag (docker/buildx#3793), although only the digest counts.</remarks>
    public static string FormatLayoutContext(string folder, string digest) => $"oci-layout://{folder}:latest@{digest}";

    private static string[] FormatAttestation(string option, string? mode) => mode is null ? [] : [$"{option}={mode}"];

    private string? ResolveDockerfile(BuildSpec build)
    {
        if (build.DockerfileInline is not null)
            return Inline;
        return build.Dockerfile is { } file && !RemoteComposePathDetector.Is(build.Context)
            ? Path.Combine(ResolveContext(build.Context), file)
            : build.Dockerfile;
    }

    private string ResolveAdditionalContext(string context) =>
        BuildSpec.GetContextService(context) is { } service ? bases[service] : ResolveContext(context);

    private string ResolveContext(string context) =>
        RemoteComposePathDetector.Is(context) ? context : Path.GetFullPath(context, folder);

    private string FormatSecret(BuildSecret secret)
    {
        var declared = secrets[secret.Source];
        return declared.File is { } file
            ? $"id={secret.Id},src={Path.GetFullPath(file, folder)}"
            : $"id={secret.Id},env={declared.Environment}";
    }
}
