using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Labs;

/// <summary>The images that <c>samples/shop/make-images</c> builds on this machine's engine.</summary>
internal static class ShopImages
{
    public const string Postgres = "lab/postgres:15";

    public static IReadOnlyList<string> All { get; } = [Postgres, "lab/redis:7", "lab/nginx:1", "shop/app:1"];

    /// <summary>Copies images from this machine's engine to the engines of a lab.</summary>
    public static async Task LoadAsync(
        IReadOnlyList<string> images,
        IEnumerable<LabMachine> machines,
        CancellationToken ct
    )
    {
        if ((await HostTool.TryRunAsync(ct, ["docker", "image", "inspect", .. images])).ExitCode != 0)
            throw new InvalidOperationException("The images of samples/shop are missing. Run ./dev install test.");

        // Not through HostTool, whose deadline is for commands that do not copy 440 MB.
        await Task.WhenAll(
            machines.Select(async machine =>
            {
                const string Copy =
                    "socket=$1; shift; docker save \"$@\" | docker -H \"unix://$socket\" load -q >/dev/null";
                using var process = System.Diagnostics.Process.Start(
                    "sh",
                    ["-c", Copy, "sh", machine.Engine.SocketPath, .. images]
                );
                await process.WaitForExitAsync(ct);
                if (process.ExitCode != 0)
                    throw new InvalidOperationException(
                        $"Could not load the images of samples/shop on {machine.Name}."
                    );
            })
        );
    }
}
