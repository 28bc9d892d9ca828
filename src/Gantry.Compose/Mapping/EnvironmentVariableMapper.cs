using System.Collections.ObjectModel;
using Gantry.Compose.Interpolation;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>environment</c> and <c>env_file</c>.</summary>
internal static class EnvironmentVariableMapper
{
    public static readonly ComposeKeyTable<EnvFileDeclaration> Table = new(
        "services.*.env_file[]",
        new Dictionary<string, Action<EnvFileDeclaration, YamlValue>>
        {
            ["format"] = static (d, v) => d.IsRaw = IsRaw(v),
            ["path"] = static (d, v) => d.Path = v.ReadNonEmptyString(),
            ["required"] = static (d, v) => d.IsRequired = v.ReadBool() ?? true,
        }
    );

    public static void Read(ServiceDeclaration service, YamlValue value)
    {
        foreach (var (entry, member) in value.ReadMembers())
        {
            if (entry.Key.Length == 0 || entry.Key.Contains('=') || entry.Key.Contains('\0'))
            {
                value.Log.AddError(
                    entry.KeyPosition,
                    "bad_variable",
                    $"{ComposeProblemCollector.Quote(entry.Key)} in {value.Path} is not a valid variable name."
                );
            }
            else if (entry.Value.IsNull)
            {
                service.Environment[entry.Key] = null;
            }
            else if (member.ReadScalar() is { } text)
            {
                SwarmTemplateValidator.Check(text, member);
                service.Environment[entry.Key] = text;
            }
        }
    }

    public static void ReadFiles(ServiceDeclaration service, YamlValue value)
    {
        foreach (var item in value.ReadItems())
        {
            var declaration = new EnvFileDeclaration();
            Table.Read(item, declaration);
            if (declaration.Path is { } path)
                ReadFileWithStoredVariables(service, item, path, declaration);
            else if (item.Node is YamlNode.Mapping map && map["path"] is null or { IsNull: true })
                item.ReportError("no_path", $"{item.Path} has no path.");
        }
    }

    /// <summary>Reports the values that would reach the container encrypted, or empty in place of a secret.</summary>
    public static void CheckSecrets(ServiceDeclaration service, ContainerSpec container)
    {
        foreach (
            var (name, _) in container
                .Environment.Concat(container.Labels)
                .Where(entry => SopsFile.HasCiphertext(entry.Value))
        )
            service.Value.ReportError(
                "bad_variable",
                $"{service.Value.Path} would get {name} still encrypted.",
                "Gantry decrypts only the files of `env_file` and `secrets`. Move the value to one of them."
            );
        foreach (
            var name in service.FileSecrets.Keys.Where(name =>
                service.Environment.ContainsKey(name) && container.Environment.GetValueOrDefault(name) is null or ""
            )
        )
            service.Value.ReportError(
                "bad_variable",
                $"{service.Value.Path}.environment replaces the secret {name} of an encrypted env file with no value.",
                $"Remove {name} from `environment`."
            );
    }

    private static void ReportCutValues(ServiceDeclaration service, DotenvParseResult parsed)
    {
        foreach (var cut in parsed.CutValues)
        {
            var position = new SourcePosition(cut.File, cut.Line, 1);
            if (service.FileSecrets.ContainsKey(cut.Missing))
                service.Scope.Log.AddError(
                    position,
                    "bad_variable",
                    $"{cut.Name} refers to {cut.Missing}, which is encrypted.",
                    $"Move {cut.Name} to the encrypted file."
                );
            else
                service.Scope.Log.Warn(position, "variable_not_set", cut.Describe());
        }
    }

    // The stored variables act as the project's .env, which then need not exist.
    private static void ReadFileWithStoredVariables(
        ServiceDeclaration service,
        YamlValue item,
        string path,
        EnvFileDeclaration declaration
    )
    {
        var stored = service.Scope.Bundle.StoredVariables ?? ReadOnlyDictionary<string, string>.Empty;
        var isReplaced = PathNormalizer.Clean(path) == ".env" && service.Scope.Bundle.StoredVariables is not null;
        declaration.IsRequired &= !isReplaced;
        ReadFile(service, item, path, declaration);

        // Any env file of the repository may have the values of production, which those of a preview must replace.
        var isPreview = service.Scope.Bundle.IsForPreview();
        foreach (
            var (name, value) in stored.Where(variable =>
                isReplaced || (isPreview && service.FileEnvironment.ContainsKey(variable.Key))
            )
        )
        {
            service.FileEnvironment[name] = value;
            service.FileSecrets.Remove(name);
        }
    }

    private static void ReadFile(
        ServiceDeclaration service,
        YamlValue item,
        string path,
        EnvFileDeclaration declaration
    )
    {
        if (service.Scope.Bundle.Find(path) is not { } file)
        {
            if (declaration.IsRequired)
                item.ReportMissingFile(
                    path,
                    $"Env file {ComposeProblemCollector.Quote(path)} not found.",
                    PathNormalizer.Clean(path) == ".env"
                        ? "Create the file, or store its variables in the cluster with 'gantry env import FILE'."
                        : "Create the file, or set `required: false` next to its path."
                );
            return;
        }

        if (SopsFile.FindFormat(file) is { } format)
        {
            if (format == SopsFile.Dotenv && !declaration.IsRaw)
                AddSecrets(service, file);
            else
                item.ReportError(
                    "bad_env_file",
                    $"The encrypted file {ComposeProblemCollector.Quote(path)} cannot be read as an env file.",
                    "Give it a name that ends with .env before you encrypt it, and remove `format`."
                );
            return;
        }

        var parsed = declaration.IsRaw
            ? DotenvParser.ParseRaw(file.Path, file.Content, FindVariable)
            : DotenvParser.Parse(file.Path, file.Content, FindVariable, service.FileEnvironment);
        item.Log.AddErrors(parsed.Problems);
        ReportCutValues(service, parsed);
        RecordIfUsed(service, path, parsed);
        foreach (var (name, text) in parsed.Values)
        {
            service.FileEnvironment[name] = text;
            service.FileSecrets.Remove(name);
        }

        string? FindVariable(string name) =>
            service.Scope.Bundle.Variables.GetValueOrDefault(name) ?? FindDeclaredValue(service, name);
    }

    private static void RecordIfUsed(ServiceDeclaration service, string path, DotenvParseResult parsed)
    {
        if (parsed.Values.Keys.Except(service.Scope.Bundle.StoredVariables?.Keys ?? []).Any())
            service.Scope.Log.AddEnvFile(PathNormalizer.Clean(path));
    }

    private static void AddSecrets(ServiceDeclaration service, BundleFile file)
    {
        var path = PathNormalizer.Clean(file.Path);
        var prefix = string.Concat(path.Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' ? c : '-'));
        foreach (var name in SopsFile.ListVariables(file))
        {
            var secret = service.Scope.GetFullName($"{prefix.TrimStart('.', '-', '_')}.{name}");
            if (service.Scope.EnvFileSecrets.Exists(other => other.Name == secret && other.File != path))
                service.Value.ReportError(
                    "conflict",
                    $"Two encrypted env files would be stored as the secret {secret}.",
                    "Rename one of them."
                );
            service.Scope.EnvFileSecrets.Add(
                new SecretSpec(secret)
                {
                    File = path,
                    Variable = name,
                    IsUnchecked = true,
                }
            );
            service.FileSecrets[name] = secret;
            service.FileEnvironment.Remove(name);
        }
    }

    // The value in `environment`, even if that comes later in the service.
    private static string? FindDeclaredValue(ServiceDeclaration service, string name) =>
        service.Value.Node is YamlNode.Mapping map
        && map["environment"] is YamlNode.Mapping environment
        && environment[name] is YamlNode.Scalar { IsNull: false } scalar
            ? scalar.Text
            : null;

    private static bool IsRaw(YamlValue value)
    {
        if (value.ReadNonEmptyString() is { } format and not "raw")
            value.ReportError(
                "bad_choice",
                $"{value.Path} must be raw, but it is {ComposeProblemCollector.Quote(format)}.",
                "Remove `format` to use the default format."
            );
        return true;
    }
}
