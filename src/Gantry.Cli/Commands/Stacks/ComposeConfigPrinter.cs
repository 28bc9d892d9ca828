using System.CommandLine;
using System.Text;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Compose;
using Gantry.Model.Stacks;
using Gantry.Model.Wire;

namespace Gantry.Cli.Commands.Stacks;

/// <summary>Prints the output that the options of <c>config</c> select.</summary>
internal sealed class ComposeConfigPrinter(CommandContext session, ComposeConfigOptions options)
{
    private readonly string? _output = session.Get(options.Output);

    public async Task<int> RunAsync(OfflineComposeReader reading, CancellationToken ct)
    {
        session.RejectQuietWithOutput(options.Output);
        session.RejectQuietWithOutput(options.Format);
        var format = GetOutputFormat();
        CheckOnePart();

        var gathered = await reading.GatherAsync(ct);
        var text = session.Get(options.NoInterpolate) ? ReadProject(gathered, interpolates: false).Write(format) : FormatResolved(reading, gathered, format);
        if (session.Get(session.Common.Silent))
            return ExitCode.Ok;
        if (IsFile(_output))
            await WriteAsync(_output!, text, ct);
        else
            session.Printer.WriteRaw(text);
        return ExitCode.Ok;
    }

    private static bool IsFile(string? output) => output is not null && output.AsSpan().ContainsAny('.', '/');

    private ComposeOutputFormat GetOutputFormat()
    {
        var form = session.Get(options.Format);
        if (_output is not null && !IsFile(_output))
        {
            if (form is not null && form != _output)
                throw CliException.CreateUsageError($"-o {_output} and --format {form} are different formats.", "Use one of them.");
            form = _output;
        }

        return form switch
        {
            null or "yaml" => ComposeOutputFormat.Yaml,
            "json" => ComposeOutputFormat.Json,
            _ => throw CliException.CreateUsageError($"{form}: the configuration can be printed as yaml or json.", $"-o takes a format or a file. To write to a file named '{form}', use -o ./{form}."),
        };
    }

    private void CheckOnePart()
    {
        Option[] parts = [options.Services, options.Images, options.Volumes, options.Networks, options.Profiles, options.Environment, options.Hash, options.NoInterpolate];
        var given = parts.Where(session.IsGiven).Select(o => o.Name).ToList();
        if (given.Count > 1)
            throw CliException.CreateUsageError($"{string.Join(" and ", given)} cannot be used together.", "Use one of them.");
    }

    private string FormatResolved(OfflineComposeReader reading, GatheredComposeBundle gathered, ComposeOutputFormat format)
    {
        var stack = reading.GetValidStack(gathered).Stack;
        if (session.Get(options.Services))
            return JoinSortedLines(stack.Services.Select(s => s.Name));
        if (session.Get(options.Images))
            return JoinSortedLines(stack.Services.SelectMany(s => s.Container.GetImages()).Distinct());
        if (session.Get(options.Networks))
            return JoinSortedLines(ComposeFileWriter.GetNetworkKeys(stack));
        if (session.Get(options.Volumes))
            return JoinSortedLines(ComposeFileWriter.GetVolumeKeys(stack));
        if (session.Get(options.Profiles))
            return JoinSortedLines(ReadProject(gathered, interpolates: true).Profiles);
        if (session.Get(options.Environment))
            return JoinSortedLines(gathered.Bundle.Variables.Select(v => $"{v.Key}={v.Value}"));
        return session.Get(options.Hash) is { } services ? FormatHashes(stack, services) : ComposeFileWriter.Write(stack, format);
    }

    private static MergedComposeProject ReadProject(GatheredComposeBundle gathered, bool interpolates) =>
        MergedComposeProject.Read(gathered.StackName, gathered.Bundle, interpolates, out var problems) ?? throw ComposeProblemReporter.ToException(problems, gathered.Bundle);

    private static string FormatHashes(StackSpec stack, string services)
    {
        var names = services == "*" ? [.. stack.Services.Select(s => s.Name)] : services.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return JoinSortedLines(names.Select(n => stack.Services.FirstOrDefault(s => s.Name == n) is { } service
            ? $"{n} {CanonicalJson.ComputeHash(service)}"
            : throw new CliException(ExitCode.NotFound, $"Service '{n}' not found in the compose files.", $"Services: {string.Join(", ", stack.Services.Select(s => s.Name))}.")));
    }

    private static string JoinSortedLines(IEnumerable<string> lines) => string.Concat(lines.Order(StringComparer.Ordinal).Select(l => TerminalTextSanitizer.Sanitize(l) + "\n"));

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
