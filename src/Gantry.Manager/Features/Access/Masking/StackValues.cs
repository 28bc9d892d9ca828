using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using Gantry.Compose;
using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Access.Masking;

/// <summary>The values of a stack's variables, environments and secrets, and the text that its files have without them. Immutable.</summary>
internal sealed partial class StackValues
{
    /// <summary>Shorter values, such as <c>true</c> or a port, are ordinary words of a message.</summary>
    private const int MinLength = 6;

    /// <summary>A shorter value of small letters may be a part of a longer word by chance.</summary>
    private const int MinLengthInWord = 12;

    /// <summary>Gantry adds these to a command that the file gives as one text, and to the options of logs.</summary>
    private static readonly string[] OwnWords =
    [
        "CMD",
        "CMD-SHELL",
        "NONE",
        "/bin/sh",
        "sh",
        "-c",
        .. LogDriverConfig.Default.Options.Values,
    ];

    private readonly HashSet<string> _variableWords;
    private readonly List<string> _literalTexts;
    private readonly HashSet<string> _sentFiles;
    private readonly List<string> _forms;
    private readonly SearchValues<string> _anyForm;
    private readonly List<string> _shortSecrets;

    /// <param name="names">Names that stay visible, besides those of images and hosts.</param>
    public StackValues(
        List<Bundle> bundles,
        List<ServiceSpec> services,
        List<string> secrets,
        IEnumerable<string> names
    )
    {
        var variables = bundles.SelectMany(bundle => BundleFileClassifier.ReadVariables(bundle).Values.Values).ToList();
        _variableWords = [.. variables, .. variables.SelectMany(value => value.Split())];
        _literalTexts =
        [
            .. bundles.SelectMany(GetYaml).Distinct().Select(text => ReferenceRegex().Replace(text, "\0")),
        ];
        _sentFiles =
        [
            .. bundles.SelectMany(bundle => bundle.Files).Select(file => Convert.ToBase64String(file.GetBytes())),
        ];

        // The commands stand in for variables that are not known: those of an included file, or of a pruned revision.
        var containers = services.ConvertAll(service => service.Container);
        var commands = containers.SelectMany(GetCommandWords).Distinct().Where(word => !IsLiteral(word));
        var environments = containers.SelectMany(GetEnvironmentValues);
        var visible = string.Join('\0', names.Concat(services.SelectMany(GetVisibleTexts)).Distinct());
        _forms = SecretRedactor.GetForms([.. variables, .. environments, .. commands, .. secrets], part =>
            part.Length >= MinLength && !visible.Contains(part, StringComparison.Ordinal)
        );
        _anyForm = SearchValues.Create([.. _forms], StringComparison.Ordinal);
        _shortSecrets =
        [
            .. secrets.Select(value => value.Trim()).Where(value => value.Length is > 0 and < MinLength).Distinct(),
        ];
    }

    /// <summary>Whether a client has sent this content as a file, in which no variable is replaced.</summary>
    public bool IsSentFile(string base64) => _sentFiles.Contains(base64);

    public string MaskUnlessLiteral(string text) =>
        string.Join('\n', text.Split('\n').Select(line => IsLiteral(line) ? MaskKnownValues(line) : MaskedValue.Text));

    public string MaskKnownValues(string text) =>
        text.AsSpan().ContainsAny(_anyForm) ? _forms.Aggregate(text, MaskValue) : text;

    /// <summary>Also masks short secrets, as whole words. Only for texts that no client parses, such as the lines of a log.</summary>
    public string MaskMessage(string text) =>
        _shortSecrets.Aggregate(MaskKnownValues(text), (rest, value) =>
            WholeWords.Replace(rest, value, MaskedValue.Text)
        );

    private bool IsLiteral(string line)
    {
        var text = line.Trim();
        if (text.Length == 0)
            return true;
        if (_variableWords.Contains(text))
            return false;
        return OwnWords.Contains(text) || _literalTexts.Exists(file => file.Contains(text, StringComparison.Ordinal));
    }

    private static string MaskValue(string text, string value)
    {
        var isWord = value.Length < MinLengthInWord && value.All(char.IsAsciiLetterLower);
        if (!isWord || !text.Contains(value, StringComparison.Ordinal))
            return text.Replace(value, MaskedValue.Text, StringComparison.Ordinal);

        var parts = text.Split(value);
        var masked = new StringBuilder(parts[0]);
        for (var i = 1; i < parts.Length; i++)
        {
            var isInWord = char.IsLetter(parts[i - 1].LastOrDefault()) || char.IsLetter(parts[i].FirstOrDefault());
            masked.Append(isInWord ? value : MaskedValue.Text).Append(parts[i]);
        }

        return masked.ToString();
    }

    private static IEnumerable<string> GetYaml(Bundle bundle) =>
        bundle
            .ComposeFiles.Concat(bundle.Files.Where(file => Path.GetExtension(file.Path) is ".yaml" or ".yml"))
            .Select(file => file.Content);

    private static IEnumerable<string> GetCommandWords(ContainerSpec container) =>
        [.. container.Entrypoint ?? [], .. container.Command ?? []];

    private static IEnumerable<string> GetEnvironmentValues(ContainerSpec container) =>
        container
            .PreStart.Select(step => step.Process)
            .Concat(container.PostStart)
            .Concat(container.PreStop)
            .SelectMany(hook => hook.Environment.Values)
            .Concat(container.Environment.Values);

    private static IEnumerable<string> GetVisibleTexts(ServiceSpec service) =>
        [.. service.Container.GetImages(), .. service.Ingress.SelectMany(route => route.Hosts)];

    // The default of a variable is its value too.
    [GeneratedRegex(@"\$\{[^}\n]*\}?")]
    private static partial Regex ReferenceRegex();
}
