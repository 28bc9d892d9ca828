namespace Gantry.Cli.Output;

/// <summary>Everything outside the process that a command uses. Tests provide their own.</summary>
/// <param name="Variable">Returns null if the variable is not set.</param>
/// <param name="InIsTerminal">True if a user can answer questions.</param>
/// <param name="OutIsTerminal">True if a user sees the output, so that colours and redrawn lines make sense.</param>
/// <param name="Columns">Width of the terminal, queried on each call.</param>
internal sealed record CliEnvironment(
    Func<string, string?> Variable,
    Func<string> CurrentDirectory,
    Stream In,
    Stream OutBytes,
    Stream ErrorBytes,
    bool InIsTerminal,
    bool OutIsTerminal,
    Func<int> Columns,
    TimeProvider Time
)
{
    public string WorkingDirectory => CurrentDirectory();

    /// <summary>The program that reads and pulls the images of this machine.</summary>
    public string DockerProgram { get; init; } = "docker";

    /// <inheritdoc cref="Terminal.HasTypedLine"/>
    public Func<bool> HasTypedLine { get; init; } = () => false;

    public TextWriter Out { get; } = new StreamWriter(OutBytes, bufferSize: 4096) { AutoFlush = false };

    public TextWriter Error { get; } = new StreamWriter(ErrorBytes, bufferSize: 256) { AutoFlush = true };

    /// <summary>Follows no-color.org: any non-empty value of NO_COLOR turns colours off.</summary>
    public bool UsesColour => OutIsTerminal && Variable("NO_COLOR") is null or "" && Variable("TERM") != "dumb";

    public static CliEnvironment FromProcess() =>
        new(
            GetProcessVariable,
            () => Environment.CurrentDirectory,
            Terminal.Open(Terminal.StandardInput),
            Terminal.Open(Terminal.StandardOutput),
            Terminal.Open(Terminal.StandardError),
            Terminal.Is(Terminal.StandardInput),
            Terminal.Is(Terminal.StandardOutput),
            () => Terminal.GetSize(Terminal.StandardOutput)?.Columns ?? 80,
            TimeProvider.System
        )
        {
            HasTypedLine = Terminal.HasTypedLine,
        };

    // Windows calls the home folder USERPROFILE. Like Docker, ignore the HOME that only some of its shells set.
    private static string? GetProcessVariable(string name) =>
        Environment.GetEnvironmentVariable(name == "HOME" && OperatingSystem.IsWindows() ? "USERPROFILE" : name);
}
