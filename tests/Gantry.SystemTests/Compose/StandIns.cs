using System.Formats.Tar;
using System.Text;
using System.Text.RegularExpressions;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Compose;

/// <summary>
/// Builds stand-in images for third-party stacks when no registry is reachable. Every image that a file names, except
/// busybox itself, becomes busybox plus a stub for each program in the file's entrypoints and health checks. For
/// scripts under <c>entrypoint: [sh, -c]</c>, only programs that busybox lacks are stubbed. As the main process, the
/// stub runs until stopped, or exits with 0 immediately if it is a migration. As a health check, it prints the expected
/// output and exits with 0. The compose file is not modified.
/// </summary>
internal static partial class StandIns
{
    /// <summary>The stub creates this file in its container when it first passes as a health check.</summary>
    public const string CheckedFile = "/dev/shm/checked";

    private const string StubPath = "stand-in";

    // A check is started by the engine, or by the shell that the engine started for it.
    private const string Stub = $$"""
        #!/bin/sh
        if [ $$ -ne 1 ] && [ $PPID -ne 1 ]; then [ -e {{CheckedFile}} ] || : >{{CheckedFile}}; echo PONG; exit 0; fi
        case "$*" in *migrat*) exit 0;; esac
        trap 'exit 0' TERM INT
        while :; do sleep 3600 & wait $!; done
        """;

    private const UnixFileMode Executable = (UnixFileMode)0b111_101_101;

    public static async Task MakeAsync(OwnEngine engine, StackSpec stack, CancellationToken ct)
    {
        await using var tar = await TarAsync(stack, ct);
        var name = $"stand-in-{stack.Name}";
        await engine.Engine.Images.ImportAsync(tar, name, "1", [$"ENTRYPOINT [\"/{StubPath}\"]"], ct);
        foreach (
            var image in stack
                .Services.Select(s => s.Container.Image)
                .Where(i => !i.StartsWith("busybox", StringComparison.Ordinal))
                .Distinct()
        )
            await engine.RunDockerAsync(ct, "tag", $"{name}:1", image);
    }

    private static async Task<Stream> TarAsync(StackSpec stack, CancellationToken ct)
    {
        var tar = new MemoryStream();
        await using var busybox = await BusyboxTar.CreateAsync(ct);
        await using (var reader = new TarReader(busybox))
        await using (var writer = new TarWriter(tar, leaveOpen: true))
        {
            var stubs = stack.Services.SelectMany(Programs).Select(GetPath).ToHashSet();
            var scripted = stack.Services.SelectMany(GetScriptCommands).Select(GetPath).ToHashSet();
            while (await reader.GetNextEntryAsync(cancellationToken: ct) is { } entry)
            {
                scripted.Remove(entry.Name);
                if (!stubs.Contains(entry.Name) || entry.Name is "bin/sh" or "bin/grep" or "bin/test")
                    await writer.WriteEntryAsync(entry, ct);
            }

            using var script = new MemoryStream(Encoding.ASCII.GetBytes(Stub));
            await writer.WriteEntryAsync(
                new PaxTarEntry(TarEntryType.RegularFile, StubPath) { Mode = Executable, DataStream = script },
                ct
            );
            foreach (var path in stubs.Union(scripted).Where(p => p is not ("bin/sh" or "bin/grep" or "bin/test")))
                await writer.WriteEntryAsync(
                    new PaxTarEntry(TarEntryType.SymbolicLink, path) { LinkName = $"/{StubPath}" },
                    ct
                );
        }

        tar.Position = 0;
        return tar;
    }

    private static string GetPath(string program) => program.StartsWith('/') ? program[1..] : $"bin/{program}";

    private static IEnumerable<string> Programs(ServiceSpec service)
    {
        if (service.Container.Entrypoint is [var entrypoint, ..])
            yield return entrypoint;
        if (service.Container.HealthCheck?.Test is ["CMD", var program, ..])
            yield return program;
        if (service.Container.HealthCheck?.Test is ["CMD-SHELL", var line])
        {
            foreach (var word in FirstWords(line))
                yield return word;
        }
    }

    // Shell keywords and built-ins in the result are harmless, because the shell never looks them up as files.
    private static IEnumerable<string> GetScriptCommands(ServiceSpec service) =>
        (service.Container.Entrypoint ?? []).Concat(service.Container.Command ?? []).ToList()
            is ["sh" or "/bin/sh", "-c", var script, ..]
            ? FirstWords(script)
            : [];

    private static IEnumerable<string> FirstWords(string script) =>
        FirstWord().Matches(script).Select(m => m.Groups[1].Value);

    // What a shell starts: the word at the beginning of a line, and after each ; | and &.
    [GeneratedRegex(@"(?:^|[;|&(\n])\s*([a-z/][\w./-]*)")]
    private static partial Regex FirstWord();
}
