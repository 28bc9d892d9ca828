using System.CommandLine;
using System.Text;
using System.Text.RegularExpressions;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Compose;
using Gantry.Compose.Projects;
using Gantry.Model.Api;
using Gantry.Model.Stacks;
using Gantry.Wire;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary>Prints the output that the options of <c>config</c> select.</summary>
internal sealed class ComposeConfigPrinter(CommandContext context, ComposeConfigOptions options)
{
    private static readonly TimeSpan ServerTimeout = TimeSpan.FromSeconds(2);

    private readonly string? _output = context.Get(options.Output);

    private Option[] Parts =>
        [
            options.Services,
            options.Images,
            options.Volumes,
            options.Networks,
            options.Profiles,
            options.Environment,
            options.Hash,
            options.NoInterpolate,
        ];

    public async Task<int> RunAsync(OfflineComposeReader reader, CancellationToken ct)
    {
        context.RejectQuietWithOutput(options.Output);
        context.RejectQuietWithOutput(options.Format);
        var format = GetOutputFormat();
        CheckOnePart();

        var gathered = await reader.GatherAsync(ct);
        var text = context.Get(options.NoInterpolate)
            ? ReadProject(gathered, interpolates: false).Write(format)
            : FormatResolved(reader, gathered, format);
        if (!context.Get(options.NoInterpolate) && !context.Get(context.Common.Silent))
            await NoteStoredVariablesAsync(gathered, ct);
        return await PrintAsync(text, ct);
    }

    public async Task<int> PrintDeployedAsync(string? stack, StackFileOptions files, CancellationToken ct)
    {
        Option[] local =
        [
            .. Parts,
            files.Files,
            files.EnvFiles,
            files.Profiles,
            files.ProjectName,
            files.ProjectDirectory,
        ];
        if (Array.Find(local, context.IsGiven) is { } other)
            throw CliException.CreateUsageError($"--deployed and {other.Name} cannot be used together.");
        var request = StackApi
            .GetConfig.Bind(stack ?? throw CliException.CreateUsageError("--deployed needs the name of a stack."))
            .WithQuery("format", GetOutputFormat() == ComposeOutputFormat.Json ? "json" : "yaml");
        return await PrintAsync((await context.Api.CallAsync(request, ct)).Text, ct);
    }

    private async Task NoteStoredVariablesAsync(GatheredComposeBundle gathered, CancellationToken ct)
    {
        var texts = gathered.Bundle.ComposeFiles.Concat(gathered.Bundle.Files).Select(file => file.Content).ToList();
        if (gathered.StackName is not { } stack || !texts.Exists(text => text.Contains('$')))
            return;

        var used = (await FetchStoredNamesAsync(stack, ct))
            .Except(gathered.Bundle.OverridingVariables ?? [])
            .Where(name => texts.Exists(text => Regex.IsMatch(text, $@"\b{Regex.Escape(name)}\b")))
            .ToList();
        if (used.Count > 0)
            context.Printer.WriteNote(
                $"This output lacks the stored values of {string.Join(", ", used)}, which a deploy uses. To see what runs: gantry stack config --deployed {stack}"
            );
    }

    private async Task<IEnumerable<string>> FetchStoredNamesAsync(string stack, CancellationToken ct)
    {
        try
        {
            var inputs = await context.Api.CallAsync(StackApi.GetInputs.Bind(stack), ServerTimeout, ct);
            return inputs.Variables.Keys.Order(StringComparer.Ordinal);
        }
        catch (CliException)
        {
            // The command works without a server, and without the right to read variables.
            return [];
        }
    }

    private async Task<int> PrintAsync(string text, CancellationToken ct)
    {
        if (context.Get(context.Common.Silent))
            return ExitCode.Ok;
        if (IsFile(_output))
            await WriteAsync(_output!, text, ct);
        else
            context.Printer.WriteRaw(text);
        return ExitCode.Ok;
    }

    private static bool IsFile(string? output) =>
        output is not null && output.AsSpan().ContainsAny('.', '/', Path.DirectorySeparatorChar);

    private ComposeOutputFormat GetOutputFormat()
    {
        var form = context.Get(options.Format);
        if (_output is not null && !IsFile(_output))
        {
            if (form is not null && form != _output)
                throw CliException.CreateUsageError(
                    $"-o {_output} and --format {form} are different formats.",
                    "Use one of them."
                );
            form = _output;
        }

        return form switch
        {
            null or "yaml" => ComposeOutputFormat.Yaml,
            "json" => ComposeOutputFormat.Json,
            _ => throw CliException.CreateUsageError(
                $"{form}: the configuration can be printed as yaml or json.",
                $"-o takes a format or a file. To write to a file named '{form}', use -o ./{form}."
            ),
        };
    }

    private void CheckOnePart()
    {
        var specified = Parts.Where(context.IsGiven).Select(o => o.Name).ToList();
        if (specified.Count > 1)
            throw CliException.CreateUsageError(
                $"{string.Join(" and ", specified)} cannot be used together.",
                "Use one of them."
            );
    }

    private string FormatResolved(
        OfflineComposeReader reader,
        GatheredComposeBundle gathered,
        ComposeOutputFormat format
    )
    {
        var stack = reader.GetValidStack(gathered).Stack;
        if (context.Get(options.Services))
            return JoinSortedLines(stack.Services.Select(s => s.Name));
        if (context.Get(options.Images))
            return JoinSortedLines(stack.Services.SelectMany(s => s.Container.GetImages()).Distinct());
        if (context.Get(options.Networks))
            return JoinSortedLines(ComposeFileWriter.GetNetworkKeys(stack));
        if (context.Get(options.Volumes))
            return JoinSortedLines(ComposeFileWriter.GetVolumeKeys(stack));
        if (context.Get(options.Profiles))
            return JoinSortedLines(ReadProject(gathered, interpolates: true).Profiles);
        if (context.Get(options.Environment))
            return JoinSortedLines(gathered.Bundle.Variables.Select(v => $"{v.Key}={v.Value}"));
        return context.Get(options.Hash) is { } services
            ? FormatHashes(stack, services)
            : ComposeFileWriter.Write(stack, format);
    }

    private static MergedComposeProject ReadProject(GatheredComposeBundle gathered, bool interpolates) =>
        MergedComposeProject.Read(gathered.StackName, gathered.Bundle, interpolates, out var problems)
        ?? throw ComposeProblemReporter.ToException(problems, gathered.Bundle);

    private static string FormatHashes(StackSpec stack, string services)
    {
        var names =
            services == "*"
                ? [.. stack.Services.Select(s => s.Name)]
                : services.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return JoinSortedLines(
            names.Select(n =>
                stack.Services.FirstOrDefault(s => s.Name == n) is { } service
                    ? $"{n} {CanonicalJson.ComputeHash(service)}"
                    : throw new CliException(
                        ExitCode.NotFound,
                        $"Service '{n}' not found in the compose files.",
                        $"Services: {string.Join(", ", stack.Services.Select(s => s.Name))}."
                    )
            )
        );
    }

    private static string JoinSortedLines(IEnumerable<string> lines) =>
        string.Concat(lines.Order(StringComparer.Ordinal).Select(l => TerminalTextSanitizer.Sanitize(l) + "\n"));

    private async Task WriteAsync(string file, string text, CancellationToken ct)
    {
        try
        {
            var path = Path.GetFullPath(file, context.Environment.WorkingDirectory);
            await OutputFile.WriteAsync(
                path,
                mode: null,
                stream => stream.WriteAsync(Encoding.UTF8.GetBytes(text), ct).AsTask(),
                ct
            );
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                ExitCode.Error,
                $"Cannot write {file}: {ex.Message}",
                "Check that its directory exists and that you have permission to write there.",
                ex
            );
        }
    }
}
