using System.Diagnostics;
using Gantry.Host.Files;
using Gantry.SystemTests.Clients;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Compose;

/// <summary>Takes one project through Compose's verbs, with Gantry and with Compose, in a terminal of 80 columns.</summary>
public sealed class ComposeVerbTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private const string Reference = "docker-compose-5.5.1";
    private const int Columns = 80;
    private const string Project = """
        services:
          web: {build: ., init: true, depends_on: [db], environment: {WORD: $WORD}}
          db: {image: 'busybox:1.36', init: true, command: sleep 1d, volumes: ['data:/data']}
        volumes: {data: {}}
        """;

    /// <summary>Each command, a pattern for what it prints, and the services that run afterwards.</summary>
    private static readonly (string Command, string Output, string Running)[] Steps =
    [
        ("build", "", ""),
        ("up -d", "", "db web"),
        ("ps", "(?s)db.*web", "db web"),
        ("logs web", "started with hello", "db web"),
        ("top", "(?s)db.*web", "db web"),
        ("exec web sh -c 'test -t 0 && echo on a terminal'", "on a terminal", "db web"),
        ("exec -T web sh -c 'exit 3' || echo code $?", "code 3", "db web"),
        ("run --rm web sh -c 'test -t 0 && cat /page'", "first page", "db web"),
        ("cp page db:/data/row", "", "db web"),
        ("stop web", "", "db"),
        ("start", "", "db web"),
        ("restart db", "", "db web"),
        ("scale web=2", "", "db web web"),
        ("scale web=1", "", "db web"),
        ("exec db true; echo second page >page", "", "db web"),
        ("up -d --build web", "", "db web"),
        ("exec web cat /page", "second page", "db web"),
        ("down", "", ""),
        ("up -d db", "", "db"),
        ("exec db cat /data/row", "first page", "db"),
        ("down -v", "", ""),
        ("up -d", "", "db web"),
        ("exec db sh -c 'echo files: $(ls /data | wc -l)'", "files: 0", "db web"),
        ("down -v", "", ""),
    ];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_verb_has_the_same_outcome(bool isGantry)
    {
        Assert.SkipWhen(
            !isGantry && ProgramLocator.Find(Reference) is null,
            $"No {Reference} in PATH: run ./dev install test."
        );
        using var folder = new WorkFolder("verbs");
        var name = RandomStack.CreateName("verbs");
        folder.Write("compose.yaml", $"name: {name}\n{Project}");
        folder.Write(".env", "WORD=hello\n");
        folder.Write("page", "first page\n");
        folder.Write("Dockerfile", "FROM busybox:1.36\nCOPY page /page\nCMD echo started with $WORD; exec sleep 1d\n");

        foreach (var (command, output, running) in Steps)
        {
            using var terminal = await TerminalProcess.StartAsync(
                CreateStart(isGantry ? GantryBinary.Path : Reference, command, folder),
                Ct,
                Columns
            );

            // A documented difference, like the columns of top.
            if (isGantry && command.StartsWith("down", StringComparison.Ordinal))
            {
                await terminal.UntilPrintedAsync("[y/N]", Ct);
                await terminal.TypeAsync("y\n", Ct);
            }

            var exitCode = await terminal.ExitAsync(Ct);
            var screen = Screen.WithoutColours(Screen.Render(terminal.Printed));
            TestContext.Current.TestOutputHelper?.WriteLine($"$ {command}\n{screen}");
            Assert.Equal((command, 0, running), (command, exitCode, await ListRunningAsync(name)));
            Assert.Matches(output, screen);
            if (isGantry && command is "ps" or "top")
                Assert.All(screen.Split('\n'), line => Assert.True(line.Length <= Columns, line));
        }
    }

    private ProcessStartInfo CreateStart(string program, string command, WorkFolder folder) =>
        new("sh", ["-ec", $"\"$0\" {command}", program])
        {
            WorkingDirectory = folder.FullPath,
            Environment =
            {
                ["HOME"] = Directory.CreateDirectory(Path.Combine(shared.Process.Folder, "home")).FullName,
                ["TERM"] = "xterm",
                ["COMPOSE_ANSI"] = "never",
                ["GANTRY_HOST"] = $"unix://{shared.Process.SocketPath}",

                // The engine of the tests has no buildx.
                ["DOCKER_BUILDKIT"] = "0",
            },
        };

    private static async Task<string> ListRunningAsync(string project)
    {
        var names = await HostTool.RunAsync(
            Ct,
            "docker",
            "ps",
            "--filter",
            $"name={project}",
            "--format",
            "{{.Names}}"
        );
        var services = names
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(name => name[(project.Length + 1)..].Split('-', '.')[0]);
        return string.Join(' ', services.Order(StringComparer.Ordinal));
    }
}
