using DiffPlex;
using DiffPlex.Chunkers;
using DiffPlex.Renderer;
using Gantry.Compose.Mapping;
using Gantry.Compose.Reading;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Wire;

namespace Gantry.Compose.Editing;

/// <summary>
/// Makes the change of a form in the text of a project's compose files. Pure. It reads the result again, and accepts it only if
/// nothing else has changed. See decision 0089.
/// </summary>
public static class ComposeFileEditor
{
    /// <summary>The keys <c>services</c> and the name of the service.</summary>
    private const int ServiceDepth = 2;

    public static ComposeEditResult Edit(string stack, Bundle bundle, StackEditRequest request)
    {
        if (ServiceEdit.FromRequest(request) is not { } edit)
            return new ComposeEditResult.Refused(["Name exactly one of domain, backupSchedule and secret."]);
        var reading = Read(stack, bundle);
        if (reading is not ComposeReadResult.ValidStack(var before, _))
            return ComposeEditResult.Refused.FromProblems(((ComposeReadResult.ValidationFailure)reading).Problems);
        if (!before.Services.Any(service => service.Name == request.Service))
            return new ComposeEditResult.Refused([$"The compose files of {stack} have no service {request.Service}."]);

        ComposeEditResult.Refused? invalid = null;
        foreach (var file in ListCandidates(bundle, edit))
        {
            if (EditText(bundle, file, edit, request.Secret) is not { } text)
                continue;
            var edited = bundle with { ComposeFiles = Replace(bundle.ComposeFiles), Files = Replace(bundle.Files) };
            switch (Read(stack, edited))
            {
                case ComposeReadResult.ValidStack(var after, _)
                    when HasNoOtherChange(before, after, request.Service, edit):
                    return new ComposeEditResult.Edited(edited, FormatDiff(bundle, file, text), edit.Description);
                case ComposeReadResult.ValidationFailure failure:
                    invalid ??= ComposeEditResult.Refused.FromProblems(failure.Problems);
                    break;
            }

            IReadOnlyList<BundleFile> Replace(IReadOnlyList<BundleFile> files) =>
                [.. files.Select(other => other == file ? file with { Content = text } : other)];
        }

        return invalid
            ?? new([
                $"This change would alter other settings too, for example because {request.Service} shares them through an anchor, or has its routes in labels. "
                    + $"Edit the file instead, and put {edit.Value} in {string.Join('.', edit.Path)}.",
            ]);
    }

    /// <summary>Returns the ports in the container among which a route without a port chooses.</summary>
    public static IReadOnlyList<int> ListPorts(ServiceSpec service) =>
        IngressRouteMapper.GetPorts(service.Ports, service.Container);

    private static ComposeReadResult Read(string stack, Bundle bundle) =>
        ComposeReader.Read(stack, bundle with { Variables = BundleFileClassifier.ReadVariables(bundle).Values });

    /// <summary>Returns the files that have the service. The last one that has the key decides its value, so it comes first.</summary>
    private static IEnumerable<BundleFile> ListCandidates(Bundle bundle, ServiceEdit edit)
    {
        var depths = ListYamlFiles(bundle)
            .Select(file => (File: file, Depth: new YamlTextEditor(file.Content).CountKeys(edit.Path)))
            .ToList();
        var withKey = depths.Where(file => file.Depth == edit.Path.Length).Reverse();
        return withKey.Union(depths.Where(file => file.Depth >= ServiceDepth)).Select(file => file.File);
    }

    // A service may stand in an included file.
    private static IEnumerable<BundleFile> ListYamlFiles(Bundle bundle) =>
        bundle
            .ComposeFiles.Concat(bundle.Files.Where(file => Path.GetExtension(file.Path) is ".yaml" or ".yml"))
            .Where(file => !file.IsBase64 && YamlParser.Read(file.Path, file.Content, new()) is not null);

    private static string? EditText(Bundle bundle, BundleFile file, ServiceEdit edit, NewSecret? secret)
    {
        var text = file.Content;
        if (secret is not null && !IsDeclared(bundle, secret))
        {
            // Compose needs a source for each secret. Gantry does not read this one.
            var declaration = $"{{environment: {YamlTextEditor.Quote(secret.Name)}, x-gantry: {{stored: true}}}}";
            text = new YamlTextEditor(text).Set(["secrets", secret.Name], declaration);
        }

        if (text is null || YamlParser.Read(file.Path, text, new()) is null)
            return null;
        var editor = new YamlTextEditor(text);
        return edit.IsItem ? editor.Append(edit.Path, edit.Value) : editor.Set(edit.Path, edit.Value);
    }

    private static bool IsDeclared(Bundle bundle, NewSecret secret)
    {
        string[] path = ["secrets", secret.Name];
        return ListYamlFiles(bundle).Any(file => new YamlTextEditor(file.Content).CountKeys(path) == path.Length);
    }

    private static bool HasNoOtherChange(StackSpec before, StackSpec after, string name, ServiceEdit edit)
    {
        var original = before.Services.First(service => service.Name == name);
        var undone = after.Services.Select(service => service.Name == name ? edit.Undo(service, original) : service);
        return ListHashes(before.Services).SequenceEqual(ListHashes(undone));
    }

    // A pre_deploy job is a copy of its service, and gets its secrets.
    private static IEnumerable<string> ListHashes(IEnumerable<ServiceSpec> services) =>
        services.Where(service => !PreDeployJob.Matches(service)).Select(CanonicalJson.ComputeHash);

    private static string FormatDiff(Bundle bundle, BundleFile file, string text)
    {
        var path =
            Path.IsPathRooted(file.Path) && bundle.ProjectDirectory is { } folder
                ? Path.GetRelativePath(folder, file.Path)
                : file.Path;
        var diff = Differ.Instance.CreateDiffs(
            file.Content,
            text,
            ignoreWhiteSpace: false,
            ignoreCase: false,
            new CustomFunctionChunker(SplitAsGit)
        );
        return UnidiffRenderer.Instance.Generate(diff, $"a/{path}", $"b/{path}");
    }

    // The library's own lines lose their carriage returns, and end with an empty one that the file does not have.
    private static string[] SplitAsGit(string text)
    {
        var lines = text.Split('\n');
        return lines[^1] == "" ? lines[..^1] : [.. lines[..^1], $"{lines[^1]}\n\\ No newline at end of file"];
    }
}
