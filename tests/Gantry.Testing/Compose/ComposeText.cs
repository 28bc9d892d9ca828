using Gantry.Compose;
using Gantry.Compose.Reading;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Testing.Compose;

/// <summary>Compose texts in tests.</summary>
internal static class ComposeText
{
    public static Bundle Bundle(string text, IReadOnlyDictionary<string, string>? variables = null) =>
        new([new BundleFile("compose.yaml", text)], [], variables ?? new Dictionary<string, string>(), [])
        {
            ProjectDirectory = "/project",
        };

    public static ComposeReadResult Read(params string[] texts)
    {
        var files = texts.Select((text, i) => new BundleFile(i == 0 ? "compose.yaml" : $"override{i}.yaml", text));
        return ComposeReader.Read("s", Bundle("") with { ComposeFiles = [.. files] });
    }

    public static StackSpec AssertAccepted(this ComposeReadResult result) =>
        result switch
        {
            ComposeReadResult.ValidStack accepted => accepted.Stack,
            ComposeReadResult.ValidationFailure failure => throw new Xunit.Sdk.XunitException(
                string.Join("\n", failure.Problems)
            ),
            _ => throw new InvalidOperationException(),
        };

    public static IReadOnlyList<ComposeProblem> Problems(this ComposeReadResult result) =>
        result switch
        {
            ComposeReadResult.ValidStack accepted => accepted.Warnings,
            ComposeReadResult.ValidationFailure failure => failure.Problems,
            _ => throw new InvalidOperationException(),
        };

    public static ServiceSpec Service(this ComposeReadResult result, string name = "web") =>
        result.AssertAccepted().Services.Single(s => s.Name == name);

    /// <summary>Reads a file with one service, <c>web</c>, and these lines in it.</summary>
    public static ComposeReadResult Web(string lines) =>
        Read(
            "services:\n  web:\n    image: busybox:1.36\n"
                + string.Join('\n', lines.ReplaceLineEndings("\n").Split('\n').Select(l => "    " + l))
                + "\n"
        );

    /// <summary>Compose writes the sources of bind mounts as absolute paths, which Gantry would not send with a deploy.</summary>
    public static StackSpec WithAbsoluteSources(this StackSpec stack) =>
        stack with
        {
            Services =
            [
                .. stack.Services.Select(service =>
                    service with
                    {
                        Container = service.Container with
                        {
                            Mounts = [.. service.Container.Mounts.Select(mount => mount with { ProjectPath = null })],
                        },
                    }
                ),
            ],
        };
}
