using System.Text;
using System.Text.Json;
using Gantry.Model.Files;
using Gantry.Output;

namespace Gantry.Client;

/// <summary>
/// The command line's settings file: <c>GANTRY_CONFIG</c>, else <c>gantry/config.yaml</c> in the user's configuration
/// folder. It contains tokens, so it has mode 0600 and is replaced atomically.
/// </summary>
internal sealed class CliContextFile(string path)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    public string Path => path;

    public static CliContextFile Of(Func<string, string?> variable)
    {
        if (variable("GANTRY_CONFIG") is { Length: > 0 } named)
            return new CliContextFile(named);
        var folder = variable("XDG_CONFIG_HOME") is { Length: > 0 } configured
            ? configured
            : System.IO.Path.Combine(variable("HOME") ?? "/", ".config");
        return new CliContextFile(System.IO.Path.Combine(folder, "gantry", "config.yaml"));
    }

    /// <returns>Empty if there is no file.</returns>
    /// <exception cref="CliException">The file cannot be read or has an invalid line.</exception>
    public CliContextFileContent Load()
    {
        try
        {
            return CliContextFileSerializer.Parse(File.ReadAllText(path), path);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return CliContextFileContent.Empty;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.Error, $"Cannot read the context file {path}: {e.Message}", "Make the file readable for this user, or set GANTRY_CONFIG to another file.", e);
        }
    }

    public void Save(CliContextFileContent contexts)
    {
        try
        {
            if (System.IO.Path.GetDirectoryName(path) is { Length: > 0 } folder && !Directory.Exists(folder))
                Directory.CreateDirectory(folder, OwnerOnly);

            var content = Encoding.UTF8.GetBytes(CliContextFileSerializer.Write(contexts));
            if (OutputFile.FindReplaceable(path) is { } target)
            {
                DurableFile.Write(target, content);
                return;
            }

            using var stream = OutputFile.Open(path, FileMode.Create, UnixFileMode.UserRead | UnixFileMode.UserWrite);
            stream.Write(content);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.Error, $"Cannot write the context file {path}: {e.Message}", "Make the file and its directory writable for this user, or set GANTRY_CONFIG to another file.", e);
        }
    }
}

/// <summary>
/// Writes and parses the context file: a small, strict subset of YAML. A YAML library would slow down the start of
/// every command, and only this program writes the file.
/// </summary>
internal static class CliContextFileSerializer
{
    private const string Header = "# Servers and tokens of the gantry command. Managed with 'gantry context'. Do not share this file: it contains tokens.\n";

    public static string Write(CliContextFileContent set)
    {
        var text = new StringBuilder(Header);
        if (set.Current is { } current)
            text.Append("current: ").Append(Quoted(current)).Append('\n');
        if (set.Contexts.Count > 0)
            text.Append("contexts:\n");
        foreach (var context in set.Contexts)
        {
            text.Append("  - name: ").Append(Quoted(context.Name)).Append("\n    addresses:\n");
            foreach (var address in context.Addresses)
                text.Append("      - ").Append(Quoted(address)).Append('\n');
            if (context.Token is { } token)
                text.Append("    token: ").Append(Quoted(token)).Append('\n');
            if (context.CertificateAuthority is { } authority)
            {
                text.Append("    ca: |\n");
                foreach (var line in authority.ReplaceLineEndings("\n").TrimEnd('\n').Split('\n'))
                    text.Append("      ").Append(line).Append('\n');
            }
        }

        return text.ToString();
    }

    /// <exception cref="CliException">A line is invalid; the message quotes it.</exception>
    public static CliContextFileContent Parse(string text, string path) => new CliContextFileReader(path).Read(text);

    private static string Quoted(string value)
    {
        var isPlain = value.Length > 0 && char.IsAsciiLetter(value[0]) &&
            value.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or '/' or ':') &&
            value is not ("true" or "false" or "null" or "yes" or "no" or "on" or "off") && !value.EndsWith(':');
        return isPlain ? value : $"\"{JsonEncodedText.Encode(value)}\"";
    }
}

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
            if (!TakeAuthority(line) && !IsSilent(line) && !TakeTop(line) && !TakeMember(line))
                throw NotUnderstood();
        }

        return new CliContextFileContent(_current, _contexts);
    }

    private static bool IsSilent(string line) =>
        line.Trim().Length == 0 || line.TrimStart().StartsWith('#') || line is "contexts:" or "contexts: []";

    private bool TakeAuthority(string line)
    {
        _isInAuthority = _isInAuthority && line.StartsWith(AuthorityIndent, StringComparison.Ordinal);
        if (!_isInAuthority)
            return false;
        var last = _contexts[^1];
        _contexts[^1] = last with { CertificateAuthority = $"{last.CertificateAuthority}{line[AuthorityIndent.Length..]}\n" };
        return true;
    }

    private bool TakeTop(string line)
    {
        if (After("current: ", line) is { } current)
            _current = Unquoted(current);
        else if (After("  - name: ", line) is { } name)
            _contexts.Add(new CliContextFileEntry(Unquoted(name), []));
        else
            return false;
        return true;
    }

    private bool TakeMember(string line)
    {
        if (_contexts.Count == 0)
            return false;
        var last = _contexts[^1];
        if (After("      - ", line) is { } address)
            _contexts[^1] = last with { Addresses = [.. last.Addresses, Unquoted(address)] };
        else if (After("    token: ", line) is { } token)
            _contexts[^1] = last with { Token = Unquoted(token) };
        else if (line == "    ca: |")
            _isInAuthority = true;
        else
            return line == "    addresses:";
        return true;
    }

    private static string? After(string start, string line) =>
        line.StartsWith(start, StringComparison.Ordinal) ? line[start.Length..] : null;

    private string Unquoted(string value)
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
            throw NotUnderstood();
        }
    }

    private CliException NotUnderstood() => new(
        ExitCode.Error,
        $"{path}:{_line}: cannot parse this line.",
        "This file is managed by gantry context. Move it away to start with a new one.");
}

/// <summary>A named server in the context file, with its credentials.</summary>
/// <param name="Addresses">As typed; tried in this order.</param>
/// <param name="CertificateAuthority">PEM.</param>
internal sealed record CliContextFileEntry(
    string Name,
    IReadOnlyList<string> Addresses,
    string? Token = null,
    string? CertificateAuthority = null)
{
    public ApiClientConfiguration ToTarget() => new([.. Addresses.Select(ApiAddress.Parse)], Token, CertificateAuthority);

    // Without the token: a record would print all its members.
    public override string ToString() => $"context {Name}";
}

/// <summary>The contents of the context file.</summary>
/// <param name="Current">Used if a command names none; null is the default socket.</param>
internal sealed record CliContextFileContent(string? Current, IReadOnlyList<CliContextFileEntry> Contexts)
{
    public static readonly CliContextFileContent Empty = new(null, []);

    public CliContextFileEntry? Find(string name) => Contexts.FirstOrDefault(c => c.Name == name);

    /// <summary>Adds a context, or replaces the one with the same name.</summary>
    public CliContextFileContent With(CliContextFileEntry context) => this with
    {
        Contexts = Find(context.Name) is null
            ? [.. Contexts, context]
            : [.. Contexts.Select(c => c.Name == context.Name ? context : c)],
    };

    /// <summary>
    /// Adds the context of a cluster, or replaces its existing one. If another cluster already uses the name, the new
    /// context becomes NAME-2.
    /// </summary>
    public CliContextFileContent WithCluster(CliContextFileEntry context)
    {
        var names = Enumerable.Range(1, Contexts.Count + 1).Select(n => n == 1 ? context.Name : $"{context.Name}-{n}");
        return With(context with { Name = names.First(n => Find(n) is not { } taken || taken.CertificateAuthority == context.CertificateAuthority) });
    }

    /// <summary>Replaces a CA in every context that has it.</summary>
    public CliContextFileContent WithAuthority(string before, string next) => this with
    {
        Contexts = [.. Contexts.Select(c => c.CertificateAuthority == before ? c with { CertificateAuthority = next } : c)],
    };

    public CliContextFileContent Without(string name) => this with
    {
        Current = Current == name ? null : Current,
        Contexts = [.. Contexts.Where(c => c.Name != name)],
    };
}
