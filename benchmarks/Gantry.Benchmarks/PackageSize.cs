using System.Globalization;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks;

/// <summary>The size of the container image that <c>./dev publish</c> writes beside the binary.</summary>
internal static class PackageSize
{
    private const double Megabyte = 1_000_000;

    public static Benchmark Benchmark { get; } = new("size", "the container image, packed and unpacked", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var archive = new FileInfo(Path.Combine(Path.GetDirectoryName(run.Binary) ?? "", "gantry-image.tar.gz"));
        var loaded = await HostTool.RunAsync(ct, "docker", "load", "--input", archive.FullName);
        var image = loaded[(loaded.LastIndexOf(' ') + 1)..];
        var size = await HostTool.RunAsync(ct, "docker", "image", "inspect", "--format", "{{.Size}}", image);
        var unpackedBytes = long.Parse(size, CultureInfo.InvariantCulture);
        return
        [
            new Figure("container image, to download", archive.Length / Megabyte, "MB"),
            new Figure("container image, unpacked", unpackedBytes / Megabyte, "MB"),
        ];
    }
}
