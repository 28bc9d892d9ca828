using System.Globalization;

namespace Gantry.Cli.Remote;

/// <summary>What the user's ssh configuration says of a target.</summary>
/// <param name="Host">The name or address that ssh connects to.</param>
/// <param name="SharesConnections">Whether it has a <c>ControlPath</c>.</param>
internal sealed record SshConfig(string Host, string Port, bool SharesConnections)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    public static async Task<SshConfig> ReadAsync(SshTarget target, SshSettings settings, CancellationToken ct)
    {
        var listed = await SshProgram.RunAsync("ssh", ["-G", .. settings.BuildArguments(target)], null, Timeout, ct);
        var lines = listed.Output.Split('\n').Select(line => line.Trim().Split(' ', 2)).ToList();
        return new SshConfig(
            Find("hostname") ?? target.Host,
            Find("port") ?? (target.Port ?? 22).ToString(CultureInfo.InvariantCulture),
            SharesConnections: Find("controlpath") is not null
        );

        string? Find(string key) => lines.Find(words => words.Length == 2 && words[0] == key)?[1];
    }
}
