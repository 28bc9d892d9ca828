using Gantry.Compose.Reading;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Interpolation;

/// <summary>Replaces variables in all values of a document, but not in keys.</summary>
internal sealed class InterpolationStage
{
    private readonly IReadOnlyDictionary<string, string> _variables;
    private readonly ComposeProblemCollector _problems;
    private readonly VariableInterpolator _template;
    private readonly HashSet<string> _warned = new(StringComparer.Ordinal);
    private readonly Stack<string> _path = new();
    private readonly ComposeExpansionLimits _budget;
    private SourcePosition _position;

    /// <param name="budget">Shared by everything that is read together.</param>
    public InterpolationStage(
        IReadOnlyDictionary<string, string> variables,
        ComposeProblemCollector problems,
        ComposeExpansionLimits? budget = null
    )
    {
        _budget = budget ?? new ComposeExpansionLimits();
        _variables = variables;
        _problems = problems;
        _template = new VariableInterpolator(FindVariable, WarnOfMissing) { OnBlank = problems.AddBlankVariable };
    }

    /// <summary>Replaces variables only in references to other files, which could not be read otherwise.</summary>
    public bool IsOff { get; init; }

    /// <summary>The other files of the bundle. A variable that is missing because one of them has it encrypted is an error.</summary>
    public IReadOnlyList<BundleFile> Files { get; init; } = [];

    private ILookup<string, string> EncryptedIn =>
        field ??= (
            from file in Files
            where SopsFile.FindFormat(file) == SopsFile.Dotenv
            from name in SopsFile.ListVariables(file)
            select (name, file.Path)
        ).ToLookup(found => found.name, found => found.Path);

    public YamlNode Expand(YamlNode node) =>
        node switch
        {
            YamlNode.Mapping whole when IsOff && _path.Count == 0 => ExpandFileNames(whole),
            YamlNode.Scalar scalar => Expand(scalar),
            YamlNode.Sequence list => Expand(list),
            YamlNode.Mapping map => Expand(map),
            _ => node,
        };

    private YamlNode.Mapping ExpandFileNames(YamlNode.Mapping document)
    {
        _path.Push("");
        if (document.Find("include") is { } include)
            document = document.With("include", include.KeyPosition, Expand(include.Value));
        if (document.Find("services") is { Value: YamlNode.Mapping services } section)
            document = document.With(
                "services",
                section.KeyPosition,
                services with
                {
                    Entries = [.. services.Entries.Select(e => e with { Value = ExpandExtends(e.Value) })],
                }
            );
        _path.Pop();
        return document;
    }

    private YamlNode ExpandExtends(YamlNode service) =>
        service is YamlNode.Mapping map && map.Find("extends") is { } extends
            ? map.With("extends", extends.KeyPosition, Expand(extends.Value))
            : service;

    private YamlNode.Mapping Expand(YamlNode.Mapping map)
    {
        List<YamlMappingEntry>? changed = null;
        for (var i = 0; i < map.Entries.Count; i++)
        {
            var entry = map.Entries[i];
            var isService = _path.Count == 1 && _path.Peek() == "services";
            _path.Push(entry.Key);
            var value = isService ? _problems.RunForService(entry.Key, () => Expand(entry.Value)) : Expand(entry.Value);
            _path.Pop();
            if (ReferenceEquals(value, entry.Value))
                continue;
            changed ??= [.. map.Entries];
            changed[i] = entry with { Value = value };
        }

        return changed is null ? map : map with { Entries = changed };
    }

    private YamlNode.Sequence Expand(YamlNode.Sequence list)
    {
        List<YamlNode>? changed = null;
        for (var i = 0; i < list.Items.Count; i++)
        {
            var value = Expand(list.Items[i]);
            if (ReferenceEquals(value, list.Items[i]))
                continue;
            changed ??= [.. list.Items];
            changed[i] = value;
        }

        return changed is null ? list : list with { Items = changed };
    }

    private YamlNode.Scalar Expand(YamlNode.Scalar scalar)
    {
        if (!scalar.Text.Contains('$') || !_budget.HasCharacters)
            return scalar;

        _position = scalar.Position;
        var text = _template.Expand(scalar.Text, out var error);
        if (!_budget.TryAddCharacters(Math.Max(text?.Length ?? 0, _template.Spent)))
            _problems.AddError(
                _position,
                "interpolation_too_large",
                $"After interpolation, the values are larger than {ComposeExpansionLimits.MaxCharacters / (1024 * 1024)} MiB."
            );

        // The value of a variable is always text; keys that need numbers and booleans parse them from text.
        if (text is not null)
            return scalar with { Text = text, Kind = ScalarKind.Text };

        var path = string.Join('.', _path.Reverse());
        if (error is { IsRequired: true })
            _problems.AddFatalError(
                _position,
                "variable_required",
                $"{error.Message} ({path})",
                "Set the variable in the environment or in .env."
            );
        else
            _problems.AddFatalError(
                _position,
                "interpolation_syntax",
                $"Invalid interpolation in {path}: {error?.Message}"
            );
        return scalar with { Text = "", Kind = ScalarKind.Text };
    }

    private string? FindVariable(string name)
    {
        var value = _variables.GetValueOrDefault(name);
        if (value is not null && SopsFile.HasCiphertext(value))
            ReportEncrypted(name, EncryptedIn[name].FirstOrDefault(".env"));
        return value;
    }

    private void ReportEncrypted(string name, string file) =>
        _problems.AddFatalError(_position, "bad_variable", SopsFile.DescribeUnusable(name, file));

    private void WarnOfMissing(string name)
    {
        if (EncryptedIn[name].FirstOrDefault() is { } file)
            ReportEncrypted(name, file);
        else if (!_problems.IsMuted && _warned.Add(name))
            _problems.Warn(
                _position,
                "variable_not_set",
                $"The variable {ComposeProblemCollector.Quote(name)} is not set. Defaulting to a blank string.",
                $"Set the variable in the environment or in .env, or use ${{{name}:-VALUE}} to set a default."
            );
    }
}
