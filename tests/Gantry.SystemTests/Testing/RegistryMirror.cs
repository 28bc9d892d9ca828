using Gantry.Host.Files;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Testing;

/// <summary>A registry without TLS and logins, from which a <see cref="BuilderImage"/> pulls what Docker Hub would have.</summary>
internal sealed class RegistryMirror : IDisposable
{
    private readonly WorkFolder _folder = new("mirror");
    private readonly BackgroundProgram _program;

    private RegistryMirror(string host, IReadOnlyList<string> enterNetwork)
    {
        var settings = _folder.Write(
            "config.yml",
            $"version: 0.1\nstorage: {{filesystem: {{rootdirectory: {_folder.GetPath("data")}}}}}\nhttp: {{addr: '{host}'}}\n"
        );
        _program = new BackgroundProgram([.. enterNetwork, "docker-registry", "serve", settings]);
    }

    /// <param name="host">The <c>HOST:PORT</c> to listen on.</param>
    /// <param name="image">Is copied from the engine of the tests.</param>
    /// <param name="enterNetwork">The command that runs another in the network of that host; empty for this one.</param>
    public static async Task<RegistryMirror> StartAsync(
        string host,
        string image,
        IReadOnlyList<string> enterNetwork,
        CancellationToken ct
    )
    {
        var mirror = new RegistryMirror(host, enterNetwork);
        try
        {
            await mirror._program.WaitForOutputAsync("listening on", ct);
            var archive = mirror._folder.GetPath("image.tar");
            await HostTool.RunAsync(ct, "docker", "save", "-o", archive, image);
            string[] copy =
            [
                .. enterNetwork,
                "skopeo",
                "--insecure-policy",
                "copy",
                "--dest-tls-verify=false",
                "--dest-compress-level=1",
                $"docker-archive:{archive}",
                $"docker://{host}/{image}",
            ];
            await HostTool.RunAsync(ct, copy);
            return mirror;
        }
        catch
        {
            mirror.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        _program.Dispose();
        _folder.Dispose();
    }
}
