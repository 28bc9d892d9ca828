namespace Gantry.Cli.Output;

/// <summary>The output format selected by <c>-o</c> or docker's <c>--format</c>.</summary>
internal abstract record OutputFormat
{
    private OutputFormat() { }

    /// <exception cref="CliException">The format is unknown.</exception>
    public static OutputFormat Parse(string? output, string? format, bool isQuiet, OutputFormat fallback)
    {
        if (isQuiet && (output ?? format) is not null)
            throw CliException.CreateUsageError($"-q cannot be used with {(output is null ? "--format" : "-o")}.");
        if (isQuiet)
            return new Ids();
        if (output is not null && format is not null)
            throw CliException.CreateUsageError("-o and --format cannot be used together.");
        return (output, format) switch
        {
            (null, null) => fallback,
            ("table", _) or (_, "table") => new Table(IsWide: false),
            ("wide", _) => new Table(IsWide: true),
            ("json", _) => new Json(),
            ("yaml", _) => new Yaml(),
            ("name", _) => new Names(),
            (_, "json" or "{{json .}}") => new JsonLines(),
            (_, { } template) => new Template(FormatTemplate.Parse(template)),
            _ => throw CliException.CreateUsageError($"-o {output}: must be table, wide, json, yaml or name."),
        };
    }

    internal sealed record Table(bool IsWide) : OutputFormat;

    /// <summary>One indented document.</summary>
    internal sealed record Json : OutputFormat;

    /// <summary>One compact JSON object per line, as with docker's <c>--format json</c>.</summary>
    internal sealed record JsonLines : OutputFormat;

    internal sealed record Yaml : OutputFormat;

    internal sealed record Names : OutputFormat;

    internal sealed record Ids : OutputFormat;

    internal sealed record Template(FormatTemplate Text) : OutputFormat;
}
