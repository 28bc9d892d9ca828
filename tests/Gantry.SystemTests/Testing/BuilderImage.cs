using System.Runtime.CompilerServices;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Testing;

/// <summary>The image that runs builds in tests, from Debian's Docker and buildx.</summary>
internal static class BuilderImage
{
    public const string Name = "localhost/lab/builder:1";

    /// <param name="socket">That of the engine that gets the image; null for the engine of the tests.</param>
    /// <param name="mirror">The <c>HOST:PORT</c> of a registry without TLS that stands for Docker Hub; empty for none.</param>
    public static Task ImportAsync(string? socket, string mirror, CancellationToken ct) =>
        HostTool.RunAsync(
            ct,
            "bash",
            "-c",
            $"set -o pipefail; '{GetScript()}' {mirror} | docker {(socket is null ? "" : $"-H unix://{socket}")} import -c 'ENV PATH=/bin' - {Name}"
        );

    private static string GetScript([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(here, "../../../../build/builder-image.sh"));
}
