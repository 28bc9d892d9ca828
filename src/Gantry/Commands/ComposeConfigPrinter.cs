using System.CommandLine;
using System.Text;
using Gantry.Client;
using Gantry.Compose;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.Model.Wire;
using Gantry.Output;

namespace Gantry.Commands;

/// <summary>Prints the output that the options of <c>config</c> select.</summary>
internal sealed class ComposeConfigPrinter(CommandContext session, ComposeConfigOptions options)
{
    private readonly string? _output = session.Get(options.Output);

    public async Task<int> RunAsync(OfflineComposeReader reading, CancellationToken ct)
    {
        session.RefuseSilentOutput(options.Output);
        session.RefuseSilentOutput(options.Format);
        var format = Form();
        CheckOnePart();

        var gathered = await reading.GatherAsync(ct);
        var text = session.Get(options.NoInterpolate) ? Model(gathered, interpolates: false).Write(format) : Resolved(reading, gathered, format);
        if (session.Get(session.Common.Silent))
            return ExitCode.Ok;
        if (IsFile(_output))
            await WriteAsync(_output!, text, ct);
        else
            session.Printer.Raw(text);
        return ExitCode.Ok;
    }

    private static bool IsFile(string? output) => output is not null && output.AsSpan().ContainsAny('.', '/');

    private ComposeOutputFormat Form()
    {
        var form = session.Get(options.Format);
        if (_output is not null && !IsFile(_output))
        {
            if (form is not null && form != _output)
                throw CliException.Usage($"-o {_output} and --format {form} are different formats.", "Use one of them.");
            form = _output;
        }

        return form switch
        {
            null or "yaml" => ComposeOutputFormat.Yaml,
            "json" => ComposeOutputFormat.Json,
            _ => throw CliException.Usage($"{form}: the configuration can be printed as yaml or json.", $"-o takes a format or a file. To write to a file named '{form}', use -o ./{form}."),
        };
    }

    private void CheckOnePart()
    {
        Option[] parts = [options.Services, options.Images, options.Volumes, options.Networks, options.Profiles, options.Environment, options.Hash, options.NoInterpolate];
        var given = parts.Where(session.IsGiven).Select(o => o.Name).ToList();
        if (given.Count > 1)
            throw CliException.Usage($"{string.Join(" and ", given)} cannot be used together.", "Use one of them.");
    }

    private string Resolved(OfflineComposeReader reading, GatheredComposeBundle gathered, ComposeOutputFormat format)
    {
        var stack = reading.Accepted(gathered).Stack;
        if (session.Get(options.Services))
            return Lines(stack.Services.Select(s => s.Name));
        if (session.Get(options.Images))
            return Lines(stack.Services.SelectMany(s => s.Container.GetImages()).Distinct());
        if (session.Get(options.Networks))
            return Lines(ComposeFileWriter.Networks(stack));
        if (session.Get(options.Volumes))
            return Lines(ComposeFileWriter.Volumes(stack));
        if (session.Get(options.Profiles))
            return Lines(Model(gathered, interpolates: true).Profiles);
        if (session.Get(options.Environment))
            return Lines(gathered.Bundle.Variables.Select(v => $"{v.Key}={v.Value}"));
        return session.Get(options.Hash) is { } services ? Hashes(stack, services) : ComposeFileWriter.Write(stack, format);
    }

    private static MergedComposeProject Model(GatheredComposeBundle gathered, bool interpolates) =>
        MergedComposeProject.Read(gathered.StackName, gathered.Bundle, interpolates, out var problems) ?? throw ComposeProblemReporter.Of(problems, gathered.Bundle);

    private static string Hashes(StackSpec stack, string services)
    {
        var names = services == "*" ? [.. stack.Services.Select(s => s.Name)] : services.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return Lines(names.Select(n => stack.Services.FirstOrDefault(s => s.Name == n) is { } service
            ? $"{n} {CanonicalJson.HashOf(service)}"
            : throw new CliException(ExitCode.NotFound, $"Service '{n}' not found in the compose files.", $"Services: {string.Join(", ", stack.Services.Select(s => s.Name))}.")));
    }

    private static string Lines(IEnumerable<string> lines) => string.Concat(lines.Order(StringComparer.Ordinal).Select(l => TerminalTextSanitizer.Of(l) + "\n"));

    private async Task WriteAsync(string file, string text, CancellationToken ct)
    {
        try
        {
            var path = Path.GetFullPath(file, session.Environment.WorkingDirectory);
            await OutputFile.WriteAsync(path, mode: null, stream => stream.WriteAsync(Encoding.UTF8.GetBytes(text), ct).AsTask(), ct);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.Error, $"Cannot write {file}: {e.Message}", "Check that its directory exists and that you have permission to write there.", e);
        }
    }
}

/// <summary>
/// <c>gantry stack config</c>: prints the merged compose files with all names resolved;
/// offline.
/// </summary>
internal static class ComposeConfigCommand
{
    public static Command Create(SharedArguments parts)
    {
        var stack = SharedArguments.Optional(parts.Stack(), "Stack name (default: `name:` in the compose file, or the directory name)");
        var files = new StackFileOptions();
        var options = new ComposeConfigOptions();
        var command = new Command("config", "Print the merged compose files with all variables resolved. Works without a server");
        return options.AddTo(files.AddTo(command)).With(stack, parts.Common.Silent)
            .Does(parts, (session, ct) => new ComposeConfigPrinter(session, options).RunAsync(new OfflineComposeReader(session, files, session.Get(stack)), ct));
    }
}

/// <summary>Options that select the output of <c>config</c>, named as in docker.</summary>
internal sealed class ComposeConfigOptions
{
    public Option<bool> Services { get; } = new("--services") { Description = "Print the service names" };

    public Option<bool> Images { get; } = new("--images") { Description = "Print the names of the images that services use" };

    public Option<bool> Volumes { get; } = new("--volumes") { Description = "Print the names of the volumes that services use" };

    public Option<bool> Networks { get; } = new("--networks") { Description = "Print the names of the networks that services use" };

    public Option<bool> Profiles { get; } = new("--profiles") { Description = "Print the names of all profiles in the compose files" };

    public Option<bool> Environment { get; } = new("--environment") { Description = "Print the variables used for interpolation, as NAME=VALUE" };

    public Option<string?> Hash { get; } = new("--hash")
    {
        Description = "Print the config hash of the given services, or * for all. The next deploy updates every service whose hash has changed",
        HelpName = "SERVICE,…",
    };

    public Option<bool> NoInterpolate { get; } = new("--no-interpolate", "--skip-interpolation") { Description = "Print variables such as $NAME as written, without their values" };

    public Option<string?> Format { get; } = new("--format")
    {
        Description = "Output format: yaml (default) or json",
        HelpName = "FORM",
        CompletionSources = { "yaml", "json" },
    };

    public Option<string?> Output { get; } = new("--output", "-o")
    {
        Description = "Output format (yaml or json), or the file to write to. A file name must contain a dot or a slash",
        HelpName = "FORM|FILE",
        CompletionSources = { "yaml", "json" },
    };

    public Command AddTo(Command command) =>
        command.With(Services, Images, Volumes, Networks, Profiles, Environment, Hash, NoInterpolate, Format, Output).With(Refused());

    // Options of docker that we reject with an alternative, instead of as unknown options.
    private static Option[] Refused() =>
    [
        Refusal("--no-normalize", "the output always includes default values; use --no-interpolate to print the merged files as written."),
        Refusal("--no-path-resolution", "host paths are always made absolute; use --no-interpolate to keep them as written."),
        Refusal("--no-consistency", "the compose files are always validated; use --no-interpolate to print the merged files without validation."),
        Refusal("--no-env-resolution", "env files are always read; use --no-interpolate to keep env_file as written."),
        Refusal("--resolve-image-digests", "this command does not contact registries; use gantry plan to see the digests that would be deployed."),
        Refusal("--lock-image-digests", "this command does not contact registries; use gantry plan to see the digests that would be deployed."),
        Refusal("--variables", "use --environment to print the variables used for interpolation."),
        Refusal("--models", "Gantry does not run models."),
    ];

    private static Option<bool> Refusal(string name, string why)
    {
        var option = new Option<bool>(name) { Hidden = true, Arity = ArgumentArity.Zero };
        option.Validators.Add(result =>
        {
            if (!result.Implicit)
                result.AddError($"{name} is not supported: {why}");
        });
        return option;
    }
}
