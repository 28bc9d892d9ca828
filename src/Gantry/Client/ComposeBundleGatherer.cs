using System.Text;
using Gantry.Compose;
using Gantry.Compose.Interpolation;
using Gantry.Compose.Merging;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Output;

namespace Gantry.Client;

/// <summary>Reads compose files and everything that they need from this machine, so that the server opens no local paths.</summary>
internal sealed class ComposeBundleGatherer(CliEnvironment environment)
{
    private const string ProjectNameVariable = "COMPOSE_PROJECT_NAME";
    private const string ProfilesVariable = "COMPOSE_PROFILES";
    private const string FilesVariable = "COMPOSE_FILE";
    private const string SeparatorVariable = "COMPOSE_PATH_SEPARATOR";
    private const string EnvFilesVariable = "COMPOSE_ENV_FILES";
    private const string NoEnvFileVariable = "COMPOSE_DISABLE_ENV_FILE";

    private readonly Dictionary<string, string> _dotenv = new(StringComparer.Ordinal);
    private readonly List<string> _envFiles = [];
    private readonly List<string> _notes = [];

    /// <exception cref="CliException">A file cannot be read or lies outside the project.</exception>
    public async Task<GatheredComposeBundle> GatherAsync(ComposeFileOptions source, CancellationToken ct)
    {
        // If this .env names the compose files, the .env in their folder is read after it.
        var givenEnvFiles = source.EnvFiles.Count > 0 ? source.EnvFiles : Split(environment.Variable(EnvFilesVariable), ",");
        var near = ProjectFolder(source, source.Files);
        await (givenEnvFiles.Count > 0 ? ReadEnvFilesAsync(givenEnvFiles, ct) : ReadDotenvAsync(near, ct));
        var paths = Paths(source, near);
        var folder = ProjectFolder(source, paths);
        if (givenEnvFiles.Count == 0 && folder != near)
            await ReadDotenvAsync(folder, ct);

        var files = new List<BundleFile>();
        foreach (var path in paths)
            files.Add(new BundleFile(path, await ReadComposeAsync(path, ct)));
        var needed = new ReferencedFileReader(folder, source.AllowsOutside, Find, _envFiles);
        await needed.GatherAsync(files, ct);
        var bundle = new Bundle(files, needed.Files, needed.Variables, ProfilesOf(source)) { ProjectDirectory = folder };
        var reading = ComposeReader.Read(source.StackName ?? NameFromVariables, bundle, needed.Texts);
        return new GatheredComposeBundle(NameOf(source, reading), bundle, reading, _notes);
    }

    /// <summary>
    /// Like <see cref="GatherAsync"/>, but for a deploy: adds the values of configs and secrets, and this machine's
    /// logins for the images' registries.
    /// </summary>
    public async Task<GatheredComposeBundle> GatherWholeAsync(ComposeFileOptions source, CancellationToken ct)
    {
        var gathered = await GatherAsync(source, ct);
        if (gathered.Reading is not ComposeReadResult.ValidStack accepted)
            return gathered;
        var hosts = accepted.Stack.Services.SelectMany(s => s.Container.GetImages()).Select(ImageReferenceParser.HostOf).Distinct().ToList();
        var logins = await new DockerLoginReader(environment).ForAsync(hosts, ct);
        var contents = Contents(source, gathered);
        var bundle = gathered.Bundle with
        {
            Files = [.. gathered.Bundle.Files, .. await contents.ReadAsync(accepted.Stack, ct)],
            Variables = gathered.Bundle.Variables.Over(contents.Variables(accepted.Stack)),
            RegistryLogins = logins,
        };
        return gathered with { Bundle = bundle };
    }

    /// <returns>One sentence for each config or secret whose value a deploy could not read.</returns>
    public IReadOnlyList<string> ContentProblems(ComposeFileOptions source, GatheredComposeBundle gathered) =>
        gathered.Reading is ComposeReadResult.ValidStack accepted ? [.. Contents(source, gathered).Problems(accepted.Stack)] : [];

    private SecretFileReader Contents(ComposeFileOptions source, GatheredComposeBundle gathered) => new(gathered.Bundle.ProjectDirectory!, source.AllowsOutside, Find);

    private IReadOnlyList<string> Paths(ComposeFileOptions source, string folder)
    {
        if (source.Files.Count > 0)
            return source.Files;
        var separator = Find(SeparatorVariable) is { Length: > 0 } given ? given : Path.PathSeparator.ToString();
        return Split(Find(FilesVariable), separator) is { Count: > 0 } named ? named : DefaultComposeFileNames.In(folder, _notes.Add);
    }

    private string ProjectFolder(ComposeFileOptions source, IReadOnlyList<string> files)
    {
        var first = files.FirstOrDefault(f => f != DefaultComposeFileNames.StandardInput);
        var beside = first is null ? null : Path.GetDirectoryName(Path.GetFullPath(first, environment.WorkingDirectory));
        return Path.GetFullPath(source.ProjectDirectory ?? beside ?? ".", environment.WorkingDirectory);
    }

    private async Task<string> ReadComposeAsync(string path, CancellationToken ct)
    {
        if (path != DefaultComposeFileNames.StandardInput)
            return await ComposeProjectFileReader.ReadAsync("compose file", path, Path.GetFullPath(path, environment.WorkingDirectory), ct);
        using var reader = new StreamReader(environment.In, Encoding.UTF8, leaveOpen: true);
        return await reader.ReadToEndAsync(ct);
    }

    private async Task ReadEnvFilesAsync(IReadOnlyList<string> given, CancellationToken ct)
    {
        foreach (var path in given)
        {
            // As in compose: the environment takes precedence, then the last line of all env files.
            foreach (var (name, value) in await ReadEnvFileAsync(path, Path.GetFullPath(path, environment.WorkingDirectory), environment.Variable, ct))
                _dotenv[name] = value;
        }
    }

    /// <summary>Reads the folder's <c>.env</c>. Variables that are already known take precedence.</summary>
    private async Task ReadDotenvAsync(string folder, CancellationToken ct)
    {
        var path = Path.Combine(folder, ".env");
        if (!File.Exists(path) || IsSwitchedOn(NoEnvFileVariable))
            return;
        foreach (var (name, value) in await ReadEnvFileAsync(".env", path, Find, ct))
            _dotenv.TryAdd(name, value);
    }

    private async Task<IReadOnlyDictionary<string, string>> ReadEnvFileAsync(string shown, string full, Func<string, string?> find, CancellationToken ct)
    {
        _envFiles.Add(full);
        var result = DotenvParser.Parse(shown, await ComposeProjectFileReader.ReadAsync("env file", shown, full, ct), find, _dotenv);
        if (result.Problems.Count == 0)
            return result.Values;
        throw new CliException(ExitCode.Validation, $"Cannot parse {shown}.", "Write each line as NAME=value. To check the files without a server, run gantry validate.")
        {
            Details = [.. result.Problems.Select(p => p.ToString())],
        };
    }

    // Parses booleans as Go does, and therefore compose.
    private bool IsSwitchedOn(string variable) => environment.Variable(variable) switch
    {
        null or "" or "0" or "f" or "F" or "false" or "FALSE" or "False" => false,
        "1" or "t" or "T" or "true" or "TRUE" or "True" => true,
        var other => throw CliException.Usage($"{variable} must be true or false, but it is '{other}'."),
    };

    private static List<string> Split(string? text, string separator) => [.. (text ?? "").Split(separator, StringSplitOptions.RemoveEmptyEntries)];

    private string? Find(string name) => environment.Variable(name) ?? _dotenv.GetValueOrDefault(name);

    private string? NameFromVariables => Find(ProjectNameVariable) is { Length: > 0 } name ? name : null;

    private IReadOnlyList<string> ProfilesOf(ComposeFileOptions source) => source.Profiles.Count > 0
        ? source.Profiles
        : Find(ProfilesVariable)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    // If the stack's name is known, let the server decide: it may be newer and support what this client does not.
    private string? NameOf(ComposeFileOptions source, ComposeReadResult reading) =>
        reading is ComposeReadResult.ValidStack accepted ? accepted.Stack.Name : source.StackName ?? NameFromVariables;
}

/// <summary>Where to read a bundle from, as typed by the user.</summary>
/// <param name="Files">Empty: the default names in the working directory or its parents.</param>
/// <param name="EnvFiles">Empty: <c>.env</c> in the project folder, if it exists.</param>
/// <param name="StackName">Null: taken from the files or the folder.</param>
/// <param name="ProjectDirectory">Null: the folder of the first file.</param>
internal sealed record ComposeFileOptions(
    IReadOnlyList<string> Files,
    IReadOnlyList<string> EnvFiles,
    IReadOnlyList<string> Profiles,
    string? StackName,
    string? ProjectDirectory,
    bool AllowsOutside);

/// <param name="StackName">Null if the files are invalid and nothing else names the stack.</param>
/// <param name="Reading">The result of parsing it on this client; the server parses it again.</param>
/// <param name="Notes">Messages for the user about which files were chosen.</param>
internal sealed record GatheredComposeBundle(string? StackName, Bundle Bundle, ComposeReadResult Reading, IReadOnlyList<string> Notes)
{
    /// <summary>Why values of configs and secrets cannot be read, one sentence each. Empty if this was not checked.</summary>
    public IReadOnlyList<string> ContentProblems { get; init; } = [];
}

/// <summary>Default names of compose files. source: compose-go cli/options.go</summary>
internal static class DefaultComposeFileNames
{
    public const string StandardInput = "-";

    private static readonly string[] Names = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
    private static readonly string[] Overrides =
        ["compose.override.yml", "compose.override.yaml", "docker-compose.override.yml", "docker-compose.override.yaml"];

    /// <summary>Finds the compose file in the folder or its nearest parent, and its override file if there is one.</summary>
    /// <param name="warn">Called for files that are ignored because another one takes precedence.</param>
    public static IReadOnlyList<string> In(string folder, Action<string> warn)
    {
        for (var place = new DirectoryInfo(folder); place is not null; place = place.Parent)
        {
            if (One(place.FullName, Names, warn) is not { } found)
                continue;
            return One(place.FullName, Overrides, warn) is { } additional ? [found, additional] : [found];
        }

        throw CliException.Usage(
            $"No compose file found in {folder} or its parent directories.",
            $"Specify a file with -f FILE, or create {Names[0]}.");
    }

    private static string? One(string folder, IEnumerable<string> names, Action<string> warn)
    {
        var found = names.Where(n => File.Exists(Path.Combine(folder, n))).ToList();
        if (found.Count > 1)
            warn($"{folder} contains {string.Join(" and ", found)}; {found[0]} is used. Choose a file with -f FILE, or remove the others.");
        return found.Count > 0 ? Path.Combine(folder, found[0]) : null;
    }
}

/// <summary>
/// Reads the files with the values of configs and secrets. Their content goes into the bundle, so that the server opens
/// no local paths.
/// </summary>
/// <param name="folder">The project folder.</param>
/// <param name="find">Looks up a variable in the environment and the project's env files.</param>
internal sealed class SecretFileReader(string folder, bool allowsOutside, Func<string, string?> find)
{
    /// <exception cref="CliException">A file is missing, lies outside the project or cannot be read.</exception>
    public async Task<IReadOnlyList<BundleFile>> ReadAsync(StackSpec stack, CancellationToken ct)
    {
        var files = new List<BundleFile>();
        foreach (var (kind, path) in Of(stack))
        {
            if (Problem(kind, path) is { } problem)
                throw new CliException(ExitCode.Validation, problem, "Create the file inside the project directory, or allow other locations with --allow-outside.");
            files.Add(BundleFile.Of(path, await ComposeProjectFileReader.ReadBytesAsync(kind, path, FullPath(path), ct)));
        }

        return files;
    }

    /// <returns>One sentence for each file that a deploy could not read.</returns>
    public IEnumerable<string> Problems(StackSpec stack) => Of(stack).Select(f => Problem(f.Kind, f.Path)).OfType<string>();

    /// <summary>Returns the values that come from the user's variables; unset ones are omitted.</summary>
    public IReadOnlyDictionary<string, string> Variables(StackSpec stack)
    {
        var names = stack.Secrets.Select(s => s.Environment).Concat(stack.Configs.Select(c => c.Environment)).OfType<string>().Distinct();
        return names.Where(n => find(n) is not null).ToDictionary(n => n, n => find(n)!, StringComparer.Ordinal);
    }

    private static IEnumerable<(string Kind, string Path)> Of(StackSpec stack) =>
        stack.Configs.Select(c => ("config file", c.File)).Concat(stack.Secrets.Select(s => ("secret file", s.File)))
            .Where(f => f.Item2 is not null).DistinctBy(f => f.Item2).Select(f => (f.Item1, f.Item2!));

    private string? Problem(string kind, string path)
    {
        var full = FullPath(path);
        if (!allowsOutside && !SymbolicLinkResolver.IsInside(folder, full))
            return $"The {kind} {path} is outside the project directory {folder}.";
        return File.Exists(full) ? null : $"The {kind} {path} does not exist.";
    }

    private string FullPath(string path) =>
        path.StartsWith("~/", StringComparison.Ordinal) && find("HOME") is { } home ? Path.Combine(home, path[2..]) : Path.GetFullPath(path, folder);
}
