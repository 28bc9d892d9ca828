using System.Diagnostics;
using Gantry.SystemTests.Labs;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Testing;

/// <summary>
/// <c>rclone serve s3</c>: S3 storage that checks signatures. Its buckets are folders, and its objects their files.
/// </summary>
internal sealed class S3Server : IDisposable
{
    private const string Key = "key";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gt-s3-");
    private readonly int _port = Ports.FindFree(1)[0];
    private readonly Process _process;
    private readonly string _secret;
    private readonly string _address;
    private readonly IReadOnlyList<string> _enter;

    private S3Server(string secret, LabMachine? machine)
    {
        _address = $"{machine?.Address ?? "127.0.0.1"}:{_port}";
        _enter = machine?.Network.EnterNetwork ?? [];
        _secret = secret;
        Directory.CreateDirectory(Path.Combine(_folder.FullName, Bucket));
        var start = new ProcessStartInfo(
            "env",
            [
                .. _enter,
                "rclone",
                "serve",
                "s3",
                "--config",
                "/dev/null",
                "--auth-key",
                $"{Key},{secret}",
                // Tests change the files of the bucket directly. Without any cache, rclone keeps the processor busy.
                "--dir-cache-time=10ms",
                "--addr",
                _address,
                _folder.FullName,
            ]
        );
        _process = Process.Start(start) ?? throw new InvalidOperationException("rclone was not started.");
    }

    public const string Bucket = "backups";

    /// <summary>The environment variables for clients.</summary>
    public IReadOnlyDictionary<string, string> Variables =>
        new Dictionary<string, string>
        {
            ["AWS_ENDPOINT_URL"] = $"http://{_address}",
            ["AWS_ACCESS_KEY_ID"] = Key,
            ["AWS_SECRET_ACCESS_KEY"] = _secret,
        };

    /// <param name="machine">Null for the test host.</param>
    public static async Task<S3Server> StartAsync(
        CancellationToken ct,
        string secret = "secret",
        LabMachine? machine = null
    )
    {
        var (_, help, _) = await HostTool.TryRunAsync(ct, "sh", "-c", "rclone serve --help");
        Assert.SkipUnless(
            help.Contains(" s3 ", StringComparison.Ordinal),
            "No S3 server: install rclone 1.65 or newer, or install micromamba and run ./dev install test."
        );
        var server = new S3Server(secret, machine);
        await Eventually.HoldsAsync(
            server.ListensAsync,
            Eventually.WaitTimeout,
            () => Task.FromResult("rclone serves S3"),
            ct
        );
        return server;
    }

    public string GetFile(string key) => Path.Combine(_folder.FullName, Bucket, key);

    public void Kill()
    {
        _process.Kill();
        _process.WaitForExit();
    }

    public void Dispose()
    {
        Kill();
        _process.Dispose();
        _folder.Delete(recursive: true);
    }

    private async Task<bool> ListensAsync(CancellationToken ct)
    {
        var (code, _, _) = await HostTool.TryRunAsync(ct, [.. _enter, "curl", "-s", "-m", "5", _address]);
        return code == 0;
    }
}
