using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.ProjectFiles;

namespace Gantry.Compose.Mapping;

/// <summary>Maps the top-level <c>x-gantry.files</c>.</summary>
internal static class FileAnswerMapper
{
    public static readonly ComposeKeyTable<List<FileAnswer>> Table = new(
        "x-gantry.files",
        new Dictionary<string, Action<List<FileAnswer>, YamlValue>>
        {
            [FileAnswer.Config] = static (answers, v) => ReadPaths(answers, FileAnswer.Config, v),
            [FileAnswer.Data] = static (answers, v) => ReadPaths(answers, FileAnswer.Data, v),
        }
    );

    /// <param name="services">Of all profiles.</param>
    public static List<FileAnswer>? Read(YamlValue? section, IEnumerable<ServiceDeclaration> services)
    {
        if (section is not { } value)
            return null;
        List<FileAnswer> answers = [];
        Table.Read(value, answers);
        var sources = services
            .SelectMany(service => service.Mounts)
            .Select(use => use.Mount.ProjectPath)
            .OfType<string>()
            .ToList();
        foreach (
            var path in answers
                .Select(answer => answer.Path)
                .Where(path =>
                    !sources.Exists(source => ProjectPath.Contains(source, path) || ProjectPath.Contains(path, source))
                )
        )
            value.Log.Warn(
                value.Position,
                "no_effect",
                $"{value.Path} names {ComposeProblemCollector.Quote(path)}, which no service mounts.",
                "Correct the path, or remove it."
            );
        return answers;
    }

    private static void ReadPaths(List<FileAnswer> answers, string kind, YamlValue value)
    {
        foreach (var item in value.ReadItems())
        {
            if (item.ReadNonEmptyString() is not { } path)
                continue;
            if (path is ['/' or '~', ..] || path.Contains('*'))
                item.ReportError(
                    "bad_volume",
                    $"{item.Path} must be a file or folder of the project, but it is {item.Shown}.",
                    "Write a relative path without wildcards, such as ./app/uploads."
                );
            else
                answers.Add(new(kind, ProjectPath.Normalize(PathNormalizer.Clean(path))));
        }
    }
}
