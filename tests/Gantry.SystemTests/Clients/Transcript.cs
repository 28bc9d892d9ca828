using System.Runtime.CompilerServices;

namespace Gantry.SystemTests.Clients;

/// <summary>
/// Each file records the output of <c>gantry</c>: the same commands with their output on pipes and on a terminal.
/// <c>UPDATE=1</c> writes what was seen into the file: read it before it is committed.
/// </summary>
internal static class Transcript
{
    private static bool IsUpdate => Environment.GetEnvironmentVariable("UPDATE") == "1";

    public static string Folder([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "Files");

    public static async Task<(Story Story, IReadOnlyList<Said> Terminal)> PlayAndCompareAsync(
        Stages stages,
        string transcript,
        CancellationToken ct
    )
    {
        var path = Path.Combine(Folder(), transcript + ".txt");
        var text = await File.ReadAllTextAsync(path, ct);
        var story = Story.Parse(text);

        var (pipes, terminal) = await stages.PlayAsync(story, ct);

        await CompareAsync(path, text, story.Render(pipes, terminal), ct);
        return (story, terminal);
    }

    public static async Task CompareAsync(string path, string expected, string seen, CancellationToken ct)
    {
        if (IsUpdate)
            await File.WriteAllTextAsync(path, seen, ct);
        else if (expected != seen)
            Assert.Fail(
                $"{Path.GetFileName(path)} tells something else. Run with UPDATE=1 and look at the difference. The first one:\n{FirstDifference(expected, seen)}"
            );
    }

    // Shows the difference up to the next command, because the first line that differs may be a mere heading, and the
    // run may not be repeatable.
    private static string FirstDifference(string expected, string seen)
    {
        var (reported, shown) = (expected.Split('\n'), seen.Split('\n'));
        var line = reported.Zip(shown).TakeWhile(pair => pair.First == pair.Second).Count();
        return $"{shown.Take(line + 1).LastOrDefault(IsCommand)}\nFrom line {line + 1}, told:\n{Rest(reported)}\nSeen:\n{Rest(shown)}";

        string Rest(string[] lines) =>
            string.Join('\n', lines.Skip(line).TakeWhile((text, i) => i == 0 || !IsCommand(text)));

        static bool IsCommand(string text) => text.StartsWith("$ ", StringComparison.Ordinal);
    }
}
