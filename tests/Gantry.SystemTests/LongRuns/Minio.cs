using System.Diagnostics;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.LongRuns;

/// <summary>MinIO with the bucket <c>backups</c>, on a machine that is no node.</summary>
internal sealed class Minio : IDisposable
{
    private const string Address = "10.99.0.254:9000";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gt-minio-");
    private readonly string _password = RandomStack.CreateName("password");
    private Process? _process;

    /// <summary>The environment variables for clients.</summary>
    public Dictionary<string, string> Variables =>
        new()
        {
            ["AWS_ENDPOINT_URL"] = $"http://{Address}",
            ["AWS_ACCESS_KEY_ID"] = "root",
            ["AWS_SECRET_ACCESS_KEY"] = _password,
        };

    /// <summary>Starts it, with the objects that it had before.</summary>
    public async Task StartAsync(Lab lab, CancellationToken ct)
    {
        _folder.CreateSubdirectory("backups");
        var host = lab.Switch.Neighbour;
        _process = host.Start(
            "env",
            "MINIO_ROOT_USER=root",
            $"MINIO_ROOT_PASSWORD={_password}",
            "MINIO_BROWSER=off",
            "MINIO_UPDATE=off",
            "minio",
            "server",
            "--quiet",
            "--address",
            Address,
            _folder.FullName
        );
        await host.RunAsync(
            ct,
            "curl",
            "-fs",
            "--retry",
            "25",
            "--retry-delay",
            "1",
            "--retry-all-errors",
            $"http://{Address}/minio/health/cluster"
        );
    }

    public void Kill()
    {
        _process?.Kill(entireProcessTree: true);
        _process?.WaitForExit();
        _process?.Dispose();
        _process = null;
    }

    public void Dispose()
    {
        Kill();
        _folder.Delete(recursive: true);
    }
}
