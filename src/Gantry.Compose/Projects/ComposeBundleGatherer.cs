using System.Collections.ObjectModel;
using Gantry.Compose.Interpolation;
using Gantry.Compose.Merging;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Projects;

/// <summary>
/// Reads compose files and everything that they need from this machine, so that a deploy names no local paths.
/// </summary>
public sealed class ComposeBundleGatherer(ProjectEnvironment environment)
{
    private const string ProjectNameVariable = "COMPOSE_PROJECT_NAME";
    private const string ProfilesVariable = "COMPOSE_PROFILES";
    private const string FilesVariable = "COMPOSE_FILE";
    private const string SeparatorVariable = "COMPOSE_PATH_SEPARATOR";
    private const string EnvFilesVariable = "COMPOSE_ENV_FILES";
    private const string NoEnvFileVariable = "COMPOSE_DISABLE_ENV_FILE";

    private readonly Dictionary<string, string> _dotenv = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _encryptedIn = new(StringComparer.Ordinal);
    private readonly Dictionary<string, CutValue> _cut = new(StringComparer.Ordinal);
    private readonly Dictionary<string, IReadOnlyList<string>> _references = new(StringComparer.Ordinal);
    private readonly List<string> _envFiles = [];
    private readonly List<string> _notes = [];
    private IReadOnlyDictionary<string, string> _stored = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Whether the user has named the env files. Their values then take precedence over stored ones.</summary>
    private bool _hasNamedEnvFiles;

    /// <exception cref="ProjectException">A file cannot be read or lies outside the project.</exception>
    public async Task<GatheredComposeBundle> GatherAsync(ComposeFileOptions source, CancellationToken ct) =>
        SeparateStoredVariables(await ReadAsync(source, ct));

    private async Task<GatheredComposeBundle> ReadAsync(ComposeFileOptions source, CancellationToken ct)
    {
        _stored = source.StoredVariables ?? _stored;

        // If this .env names the compose files, the .env in their folder is read after it.
        var givenEnvFiles =
            source.EnvFiles.Count > 0 ? source.EnvFiles : Split(environment.Variable(EnvFilesVariable), ",");
        _hasNamedEnvFiles = givenEnvFiles.Count > 0;
        var suggestion = ResolveProjectFolder(source, source.Files);
        await (givenEnvFiles.Count > 0 ? ReadEnvFilesAsync(givenEnvFiles, ct) : ReadDotenvAsync(suggestion, ct));
        var paths = ResolvePaths(source, suggestion);
        var folder = ResolveProjectFolder(source, paths);
        if (givenEnvFiles.Count == 0 && folder != suggestion)
            await ReadDotenvAsync(folder, ct);

        var files = new List<BundleFile>();
        foreach (var path in paths.Concat(FindOptionalFile(source, folder)))
            files.Add(new BundleFile(path, await ReadComposeAsync(path, ct)));
        var needed = new ReferencedFileReader(folder, CreateBoundary(source, folder), Find, _envFiles);
        await needed.GatherAsync(files, ct);
        var bundle = new Bundle(files, needed.Files, needed.Variables, ResolveProfiles(source))
        {
            ProjectDirectory = folder,
            Selection = source.Selection,
            StoredVariables = _stored.Count > 0 ? _stored : null,
        };
        var result = ComposeReader.Read(source.StackName ?? NameFromVariables, bundle, needed.Texts);
        return new GatheredComposeBundle(ResolveStackName(source, result), bundle, result, _notes);
    }

    /// <summary>Like <see cref="GatherAsync"/>, but for a deploy: adds the values of configs and secrets.</summary>
    public async Task<GatheredComposeBundle> GatherWholeAsync(ComposeFileOptions source, CancellationToken ct)
    {
        var gathered = await ReadAsync(source, ct);
        if (gathered.Reading is not ComposeReadResult.ValidStack accepted)
            return SeparateStoredVariables(gathered);
        var secretReader = CreateSecretReader(source, gathered);
        var bundle = gathered.Bundle with
        {
            Files = [.. gathered.Bundle.Files, .. await secretReader.ReadAsync(accepted.Stack, ct)],
            Variables = gathered.Bundle.Variables.Merge(secretReader.ReadVariables(accepted.Stack)),
        };
        return SeparateStoredVariables(gathered with { Bundle = bundle });
    }

    /// <summary>
    /// Leaves only the local values in the bundle, and says which of them take precedence. The server adds the stored ones, and
    /// so can change or remove them later.
    /// </summary>
    private GatheredComposeBundle SeparateStoredVariables(GatheredComposeBundle gathered)
    {
        var used = gathered.Bundle.Variables.Keys.Order(StringComparer.Ordinal).ToList();
        var overriding = used.FindAll(name => FindOverriding(name) is not null);
        var derived = used.Except(overriding)
            .Where(name => _references.GetValueOrDefault(name) is [_, ..])
            .ToDictionary(name => name, name => _references[name]);
        var bundle = gathered.Bundle with
        {
            Variables = used.Where(name => FindLocal(name) is not null)
                .ToDictionary(name => name, name => FindLocal(name)!),
            StoredVariables = null,
            OverridingVariables = overriding is [] ? null : overriding,
            DerivedVariables = derived.Count == 0 ? null : derived,
        };

        var differing = _stored
            .Keys.Where(name => FindLocal(name) is { } local && local != _stored[name])
            .Order(StringComparer.Ordinal)
            .ToList();
        var losing = differing.FindAll(name => FindOverriding(name) is null && _dotenv.ContainsKey(name));
        var winning = differing.FindAll(overriding.Contains);
        List<string> notes = [.. gathered.Notes];
        if (losing is [_, ..])
            notes.Add($"Using the stored value of {string.Join(", ", losing)}, not that in .env.");
        if (winning is [_, ..])
            notes.Add(
                $"Using the value of {string.Join(", ", winning)} from the shell or --env-file, not the stored one."
            );
        return gathered with { Bundle = bundle, Notes = notes };
    }

    /// <returns>One sentence for each config or secret whose value a deploy could not read.</returns>
    public IReadOnlyList<string> FindContentProblems(ComposeFileOptions source, GatheredComposeBundle gathered) =>
        gathered.Reading is ComposeReadResult.ValidStack accepted
            ? [.. CreateSecretReader(source, gathered).FindProblems(accepted.Stack)]
            : [];

    private SecretFileReader CreateSecretReader(ComposeFileOptions source, GatheredComposeBundle gathered) =>
        new(gathered.Bundle, CreateBoundary(source, gathered.Bundle.ProjectDirectory!), FindSecret);

    private ProjectBoundary? CreateBoundary(ComposeFileOptions source, string folder) =>
        source.AllowsOutside ? null : new(folder, FindPlain("HOME")) { Root = environment.Root };

    private IReadOnlyList<string> ResolvePaths(ComposeFileOptions source, string folder)
    {
        if (source.Files.Count > 0)
            return source.Files;
        var separator = Find(SeparatorVariable) is { Length: > 0 } specified
            ? specified
            : Path.PathSeparator.ToString();
        return Split(Find(FilesVariable), separator) is { Count: > 0 } named
            ? named
            :
            [
                .. DefaultComposeFileNames
                    .Find(folder, environment.Root, _notes.Add)
                    .Take(source.SkipsOverride ? 1 : 2),
            ];
    }

    private static string[] FindOptionalFile(ComposeFileOptions source, string folder) =>
        source.OptionalFile is { } name && Path.Combine(folder, name) is var path && File.Exists(path) ? [path] : [];

    private string ResolveProjectFolder(ComposeFileOptions source, IReadOnlyList<string> files)
    {
        var first = files.FirstOrDefault(f => f != DefaultComposeFileNames.StandardInput);
        var beside = first is null
            ? null
            : Path.GetDirectoryName(Path.GetFullPath(first, environment.WorkingDirectory));
        return environment.GetFullPath(source.ProjectDirectory ?? beside ?? ".");
    }

    private async Task<string> ReadComposeAsync(string path, CancellationToken ct)
    {
        if (path != DefaultComposeFileNames.StandardInput)
            return await ComposeProjectFileReader.ReadAsync("compose file", path, environment.GetFullPath(path), ct);
        using var bytes = new MemoryStream();
        await environment.In.CopyToAsync(bytes, ct);
        return ComposeProjectFileReader.Decode(bytes.ToArray(), "The compose file on standard input");
    }

    private async Task ReadEnvFilesAsync(IReadOnlyList<string> specified, CancellationToken ct)
    {
        foreach (var path in specified)
        {
            // As in compose: the environment takes precedence, then the last line of all env files.
            foreach (
                var (name, value) in await ReadEnvFileAsync(
                    path,
                    environment.GetFullPath(path),
                    environment.FindVariable,
                    ct
                )
            )
                _dotenv[name] = value;
        }
    }

    /// <summary>Reads the folder's <c>.env</c>. Variables that are already known take precedence.</summary>
    private async Task ReadDotenvAsync(string folder, CancellationToken ct)
    {
        var path = Path.Combine(folder, ".env");
        if (!File.Exists(environment.GetFullPath(path)) || IsSwitchedOn(NoEnvFileVariable))
            return;
        foreach (var (name, value) in await ReadEnvFileAsync(".env", path, Find, ct))
            _dotenv.TryAdd(name, value);
    }

    private async Task<IReadOnlyDictionary<string, string>> ReadEnvFileAsync(
        string displayText,
        string full,
        Func<string, string?> find,
        CancellationToken ct
    )
    {
        _envFiles.Add(full);
        var text = await ComposeProjectFileReader.ReadAsync("env file", displayText, full, ct);

        // An interpolated value becomes part of the stack's definition, which every viewer can read.
        if (SopsFile.FindFormat(new BundleFile(displayText, text)) is not null)
        {
            foreach (var name in SopsFile.ListVariables(new BundleFile(displayText, text)))
            {
                _encryptedIn[name] = displayText;
                _dotenv.Remove(name);
            }

            return ReadOnlyDictionary<string, string>.Empty;
        }

        var result = DotenvParser.Parse(displayText, text, find, _stored.Merge(_dotenv));
        foreach (var (name, references) in result.References)
            _references[name] = references;
        foreach (var name in result.Values.Keys)
            _cut.Remove(name);
        foreach (var cut in result.CutValues)
        {
            if (_encryptedIn.TryGetValue(cut.Missing, out var encrypted))
                throw new ProjectException(ProjectFailure.Invalid, SopsFile.DescribeUnusable(cut.Missing, encrypted));
            _cut[cut.Name] = cut;
            _notes.Add(cut.Describe());
        }

        if (result.Problems.Count == 0)
            return result.Values;
        throw new ProjectException(
            ProjectFailure.Invalid,
            $"Cannot parse {displayText}.",
            "Write each line as NAME=value. To check the files without a server, run gantry validate."
        )
        {
            Details = [.. result.Problems.Select(p => p.ToString())],
        };
    }

    // Parses booleans as Go does, and therefore compose.
    private bool IsSwitchedOn(string variable) =>
        environment.Variable(variable) switch
        {
            null or "" or "0" or "f" or "F" or "false" or "FALSE" or "False" => false,
            "1" or "t" or "T" or "true" or "TRUE" or "True" => true,
            var other => throw new ProjectException(
                ProjectFailure.Usage,
                $"{variable} must be true or false, but it is '{other}'."
            ),
        };

    private static List<string> Split(string? text, string separator) =>
        [.. (text ?? "").Split(separator, StringSplitOptions.RemoveEmptyEntries)];

    private string? FindPlain(string name) =>
        FindOverriding(name) ?? _stored.GetValueOrDefault(name) ?? _dotenv.GetValueOrDefault(name);

    private string? FindLocal(string name) => environment.FindVariable(name) ?? _dotenv.GetValueOrDefault(name);

    private string? FindOverriding(string name) => _hasNamedEnvFiles ? FindLocal(name) : environment.FindVariable(name);

    /// <exception cref="ProjectException">Only an encrypted file has the value.</exception>
    private string? Find(string name) =>
        FindPlain(name)
        ?? (
            _encryptedIn.TryGetValue(name, out var file)
                ? throw new ProjectException(ProjectFailure.Invalid, SopsFile.DescribeUnusable(name, file))
                : null
        );

    private string? FindSecret(string name) =>
        environment.Variable(name) is null && !_stored.ContainsKey(name) && _cut.TryGetValue(name, out var cut)
            ? throw new ProjectException(ProjectFailure.Invalid, cut.Describe())
            : Find(name);

    private string? NameFromVariables => Find(ProjectNameVariable) is { Length: > 0 } name ? name : null;

    private IReadOnlyList<string> ResolveProfiles(ComposeFileOptions source) =>
        source.Profiles.Count > 0
            ? source.Profiles
            : Find(ProfilesVariable)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                ?? [];

    // If the stack's name is known, let the server decide: it may be newer and support what this client does not.
    private string? ResolveStackName(ComposeFileOptions source, ComposeReadResult result) =>
        result is ComposeReadResult.ValidStack accepted ? accepted.Stack.Name : source.StackName ?? NameFromVariables;
}

/// <summary>Where to read a bundle from, as typed by the user.</summary>
/// <param name="Files">
/// The compose files. If empty, the default names are searched for in the working directory and its parents.
/// </param>
/// <param name="EnvFiles">The env files. If empty, <c>.env</c> in the project folder is used, if it exists.</param>
/// <param name="StackName">The stack name, or null to take it from the files or the folder.</param>
/// <param name="ProjectDirectory">The project folder, or null for the folder of the first file.</param>
public sealed record ComposeFileOptions(
    IReadOnlyList<string> Files,
    IReadOnlyList<string> EnvFiles,
    IReadOnlyList<string> Profiles,
    string? StackName,
    string? ProjectDirectory,
    bool AllowsOutside
)
{
    /// <inheritdoc cref="Bundle.Selection"/>
    public ServiceSelection? Selection { get; init; }

    /// <inheritdoc cref="Bundle.StoredVariables"/>
    public IReadOnlyDictionary<string, string>? StoredVariables { get; init; }

    /// <summary>The name of a compose file that is read last, if the project folder has it.</summary>
    public string? OptionalFile { get; init; }

    /// <summary>Leaves out the override file that would be found by its default name.</summary>
    public bool SkipsOverride { get; init; }
}

/// <summary>A bundle of local compose files and the result of reading it.</summary>
/// <param name="StackName">Null if the files are invalid and nothing else names the stack.</param>
/// <param name="Reading">The result of parsing the bundle on this client; the server parses it again.</param>
/// <param name="Notes">Messages for the user about which files were chosen.</param>
public sealed record GatheredComposeBundle(
    string? StackName,
    Bundle Bundle,
    ComposeReadResult Reading,
    IReadOnlyList<string> Notes
)
{
    /// <summary>
    /// Why values of configs and secrets cannot be read, one sentence each. Empty if this was not checked.
    /// </summary>
    public IReadOnlyList<string> ContentProblems { get; init; } = [];
}
