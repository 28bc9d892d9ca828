using System.Text.Json;
using Gantry.Cli.Output;

namespace Gantry.Cli.Client;

/// <summary>Parses the output of <see cref="CliContextFileSerializer"/> line by line.</summary>
internal sealed class CliContextFileReader(string path)
{
    private const string AuthorityIndent = "      ";

    private readonly List<CliContextFileEntry> _contexts = [];
    private string? _current;
    private bool _isInAuthority;
    private int _line;

    public CliContextFileContent Read(string text)
    {
        foreach (var line in text.ReplaceLineEndings("\n").Split('\n'))
        {
            _line++;
            if (!TryReadAuthority(line) && !IsSilent(line) && !TryReadTopLevel(line) && !TryReadMember(line))
                throw CreateParseError();
        }

        return new CliContextFileContent(_current, _contexts);
    }

    private static bool IsSilent(string line) =>
        line.Trim().Length == 0 || line.TrimStart().StartsWith('#') || line is "contexts:" or "contexts: []";

    private bool TryReadAuthority(string line)
    {
        _isInAuthority = _isInAuthority && line.StartsWith(AuthorityIndent, StringComparison.Ordinal);
        if (!_isInAuthority)
            return false;
        var last = _contexts[^1];
        _contexts[^1] = last with
        {
            CertificateAuthority = $"{last.CertificateAuthority}{line[AuthorityIndent.Length..]}\n",
        };
        return true;
    }

    private bool TryReadTopLevel(string line)
    {
        if (StripPrefix("current: ", line) is { } current)
            _current = Unquote(current);
        else if (StripPrefix("  - name: ", line) is { } name)
            _contexts.Add(new CliContextFileEntry(Unquote(name), []));
        else
            return false;
        return true;
    }

    private bool TryReadMember(string line)
    {
        if (_contexts.Count == 0)
            return false;
        var last = _contexts[^1];
        if (StripPrefix("      - ", line) is { } address)
            _contexts[^1] = last with { Addresses = [.. last.Addresses, Unquote(address)] };
        else if (StripPrefix("    managers: ", line) is { } managers)
            _contexts[^1] = last with { Managers = Unquote(managers).Split(',') };
        else if (StripPrefix("    token: ", line) is { } token)
            _contexts[^1] = last with { Token = Unquote(token) };
        else if (line == "    ca: |")
            _isInAuthority = true;
        else
            return line == "    addresses:";
        return true;
    }

    private static string? StripPrefix(string start, string line) =>
        line.StartsWith(start, StringComparison.Ordinal) ? line[start.Length..] : null;

    private string Unquote(string value)
    {
        value = value.Trim();
        if (!value.StartsWith('"'))
            return value;
        try
        {
            using var json = JsonDocument.Parse(value);
            return json.RootElement.GetString() ?? "";
        }
        catch (JsonException)
        {
            throw CreateParseError();
        }
    }

    private CliException CreateParseError() =>
        new(
            ExitCode.Error,
            $"{path}:{_line}: cannot parse this line.",
            "This file is managed by gantry context. Move it away to start with a new one."
        );
}
