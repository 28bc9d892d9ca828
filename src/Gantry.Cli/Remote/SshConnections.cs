using Gantry.Host.Files;

namespace Gantry.Cli.Remote;

/// <summary>
/// The SSH connections of one command. All scripts for a machine share one, because many servers limit new connections:
/// <c>ufw limit</c> refuses the sixth in 30 seconds.
/// </summary>
internal sealed class SshConnections(TimeProvider time) : IAsyncDisposable
{
    /// <summary>A socket's path has at most 103 bytes on macOS, and ssh appends 17 while it creates one.</summary>
    private const int MaxSocketPathLength = 86;

    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);

    private readonly WorkFolder _folder = new("ssh");
    private readonly List<(SshTarget Target, SshSettings Settings)> _shared = [];

    /// <param name="hostKeys">The expected fingerprints; none uses the user's known hosts.</param>
    /// <exception cref="Output.CliException">The machine has none of these keys.</exception>
    public async Task<RemoteShell> OpenAsync(
        SshTarget target,
        SshSettings settings,
        IReadOnlyList<string> hostKeys,
        CancellationToken ct
    )
    {
        if (hostKeys.Count > 0)
            settings = await SshHostKeyReader.AcceptAsync(target, settings, hostKeys, _folder.FullPath, ct);

        // A connection that the user shares already may have needed a second factor.
        var socket = _folder.GetPath($"{_shared.Count}");
        if (CanShareAt(socket) && !(await SshConfig.ReadAsync(target, settings, ct)).SharesConnections)
        {
            settings = settings with { ControlPath = socket };
            _shared.Add((target, settings));
        }

        return new RemoteShell(target, settings, time);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (target, settings) in _shared.Where(shared => File.Exists(shared.Settings.ControlPath)))
        {
            // If this fails, the connection ends by itself once it is idle.
            string[] arguments = ["-O", "exit", .. settings.BuildArguments(target)];
            Task closing = SshProgram.RunAsync("ssh", arguments, input: null, CloseTimeout, CancellationToken.None);
            await closing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        _folder.Dispose();
    }

    // The ssh of Windows cannot share connections. In a path, ssh would interpret blanks, quotes and percent signs.
    private static bool CanShareAt(string socket) =>
        !OperatingSystem.IsWindows()
        && socket.Length <= MaxSocketPathLength
        && socket.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' or '-' or '_' or '+');
}
