using System.Globalization;
using System.Text.RegularExpressions;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Testing.Engine;

/// <summary>Defines how containers of an image behave. Times count from the start of the container.</summary>
internal sealed partial record SimulatedImage
{
    /// <summary>Distinguishes two versions of an image behind the same tag: it changes their ids and digests.</summary>
    public string Content { get; init; } = "";

    /// <summary>The name under which it was made, if it has been tagged or loaded since. Its ID follows from that.</summary>
    public string? FirstName { get; init; }

    public DateTimeOffset? CreatedAt { get; init; }

    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <summary>Null runs until stopped.</summary>
    public TimeSpan? RunsFor { get; init; }

    /// <summary>Exit code if the process ends by itself.</summary>
    public int ExitCode { get; init; }

    /// <summary>The process is killed because it runs out of memory.</summary>
    public bool RunsOutOfMemory { get; init; }

    /// <summary>Null with a health check in the create body: healthy after its first interval.</summary>
    public TimeSpan? HealthyAfter { get; init; }

    /// <summary>Null: never.</summary>
    public TimeSpan? UnhealthyAfter { get; init; }

    /// <summary>Error when the container is started.</summary>
    public string? StartError { get; init; }

    /// <summary>Time from the stop signal to the exit; if it exceeds the grace period, the process is killed.</summary>
    public TimeSpan StopsAfter { get; init; }

    /// <summary>Exit code if the process obeys its stop signal.</summary>
    public int StopExitCode { get; init; }

    public TimeSpan PullDuration { get; init; }

    /// <summary>The registry's error for a pull.</summary>
    public string? PullError { get; init; }

    /// <summary>The TCP ports of its <c>EXPOSE</c> instructions.</summary>
    public IReadOnlyList<int> ExposedPorts { get; init; } = [];

    /// <summary>The paths of its <c>VOLUME</c> instructions.</summary>
    public IReadOnlyList<string> Volumes { get; init; } = [];

    /// <summary>Lines that the process writes when it starts.</summary>
    public IReadOnlyList<string> Output { get; init; } = [];

    /// <summary>Output and exit code of commands run in the container.</summary>
    public Func<IReadOnlyList<string>, SimulatedCommandResult> Exec { get; init; } =
        _ => new SimulatedCommandResult(ExitCode: 0, Output: "");

    /// <summary>Chooses the behaviour of each container from its environment variables; null gives all the same.</summary>
    public Func<IReadOnlyDictionary<string, string>, SimulatedImage>? ByEnvironment { get; init; }

    /// <summary>Whether the image has a health check of its own.</summary>
    public bool HasHealthcheck => HealthyAfter is not null || UnhealthyAfter is not null;

    /// <summary>
    /// Derives the behaviour from a reference whose repository ends in <c>sim</c>, such as <c>sim:exit-3-after-5s</c>
    /// or <c>sim:pull-10s.healthy-after-2s.v2</c>.
    /// </summary>
    /// <returns>Null for every other image.</returns>
    /// <exception cref="FormatException">A word of the tag is unknown.</exception>
    public static SimulatedImage? FromReference(string reference)
    {
        var parts = reference.Split('/')[^1].Split(':');
        return parts is ["sim", var tag] ? tag.Split('.').Aggregate(new SimulatedImage(), With) : null;
    }

    public SimulatedImage SelectBehaviour(ContainerConfig container) =>
        ByEnvironment?.Invoke(ParseEnvironment(container)) ?? this;

    public static Dictionary<string, string> ParseEnvironment(ContainerConfig container) =>
        (container.Env ?? []).Select(entry => entry.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[^1]);

    private static SimulatedImage With(SimulatedImage image, string word)
    {
        var match = ApplyWord().Match(word);
        var number = match.Groups["number"] is { Success: true } n
            ? int.Parse(n.Value, CultureInfo.InvariantCulture)
            : 0;
        var span = match.Groups["span"] is { Success: true } s
            ? ParseSpan(s.Value, match.Groups["unit"].Value)
            : TimeSpan.Zero;
        return match.Groups["verb"].Value switch
        {
            "runs" or "v" => image,
            "exposes" => image with { ExposedPorts = [.. image.ExposedPorts, number] },
            "exit" => image with { ExitCode = number, RunsFor = span },
            "oom" => image with { RunsFor = span, ExitCode = 137, RunsOutOfMemory = true },
            "healthy" => image with { HealthyAfter = span },
            "unhealthy" => image with { UnhealthyAfter = span },
            "stops" => image with { StopsAfter = span },
            "pull" => image with { PullDuration = span },
            "fails-to-start" => image with
            {
                StartError = "OCI runtime create failed: this simulated image always fails to start",
            },
            "fails-to-pull" => image with { PullError = "manifest unknown: manifest unknown" },
            _ => throw new FormatException(
                $"'{word}' is not a valid behaviour of a simulated image. Use runs, v1, exposes-80, exit-3, exit-3-after-5s, oom-after-5s, "
                    + "healthy-after-2s, unhealthy-after-1m, stops-after-500ms, pull-10s, fails-to-start or fails-to-pull."
            ),
        };
    }

    private static TimeSpan ParseSpan(string amount, string unit)
    {
        var value = int.Parse(amount, CultureInfo.InvariantCulture);
        return unit switch
        {
            "ms" => TimeSpan.FromMilliseconds(value),
            "s" => TimeSpan.FromSeconds(value),
            _ => TimeSpan.FromMinutes(value),
        };
    }

    [GeneratedRegex(
        "^((?<verb>runs|fails-to-start|fails-to-pull)|(?<verb>v)[0-9]+|(?<verb>exit)-(?<number>[0-9]{1,3})"
            + "(-after-(?<span>[0-9]{1,6})(?<unit>ms|s|m))?|(?<verb>oom|healthy|unhealthy|stops)-after-(?<span>[0-9]{1,6})(?<unit>ms|s|m)"
            + "|(?<verb>exposes)-(?<number>[0-9]{1,5})|(?<verb>pull)-(?<span>[0-9]{1,6})(?<unit>ms|s|m))$"
    )]
    private static partial Regex ApplyWord();
}

/// <summary>Exit code and standard output of a simulated command.</summary>
internal sealed record SimulatedCommandResult(int ExitCode, string Output)
{
    public string Errors { get; init; } = "";

    /// <summary>If set, the command ends only after its standard input, and passes that here.</summary>
    public Action<byte[]>? OnInput { get; init; }

    public TimeSpan Duration { get; init; }

    /// <summary>The exit code with which the command ends its container; null if that keeps running.</summary>
    public int? ContainerExitCode { get; init; }
}
