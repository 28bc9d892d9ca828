using Gantry.Compose.Values;
using Gantry.Model.Secrets;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of a top-level secret.</summary>
internal static class SecretSpecMapper
{
    private static readonly string[] Sources = ["file", "environment", "driver"];

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<SecretSpec>> ExtensionTable = new(
        "secrets.*.x-gantry",
        new Dictionary<string, Action<ImmutableRecordBuilder<SecretSpec>, YamlValue>>
        {
            ["unchecked"] = static (d, v) => d.Value = d.Value with { IsUnchecked = v.ReadBool() ?? false },
            ["variable"] = static (d, v) => d.Value = d.Value with { Variable = v.ReadNonEmptyString() },
        }
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<SecretSpec>> Table = new(
        "secrets.*",
        new Dictionary<string, Action<ImmutableRecordBuilder<SecretSpec>, YamlValue>>
        {
            ["driver"] = static (d, v) => d.Value = d.Value with { Driver = v.ReadNonEmptyString() },
            ["driver_opts"] = static (d, v) => d.Value = d.Value with { DriverOptions = v.ReadStringMap() },
            ["environment"] = static (d, v) => d.Value = d.Value with { Environment = v.ReadNonEmptyString() },
            ["external"] = static (d, v) => d.Value = d.Value with { External = v.ReadBool() ?? false },
            ["file"] = static (d, v) => d.Value = d.Value with { File = v.ReadNonEmptyString() },
            ["labels"] = static (d, v) => d.Value = d.Value with { Labels = LabelMapper.Read(v) },
            ["name"] = static (d, v) =>
                d.Value = d.Value with { Name = ExternalResourceMapper.ReadName(v) ?? d.Value.Name },
            ["template_driver"] = static (d, v) => d.Value = d.Value with { TemplateDriver = v.ReadOptionalString() },
            ["x-gantry"] = static (d, v) => ExtensionTable.Read(v, d),
        }
    );

    public static SecretSpec Read(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<SecretSpec>(new SecretSpec(""));
        Table.Read(value, builder);
        if (!builder.Value.External)
            SecretSourceParser.Check(value, Sources);
        else if (builder.Value.Driver is not null)
            value.ReportError(
                "external_conflict",
                $"{value.Path} is external, so 'driver' would have no effect.",
                "Remove 'driver', or remove 'external'."
            );
        if (builder.Value is { Driver: null, DriverOptions.Count: > 0 })
            value.ReportError(
                "conflict",
                $"{value.Path} has driver_opts, but no driver.",
                "Add `driver`, or remove `driver_opts`."
            );
        if (builder.Value is { File: null, Variable: not null })
            value.ReportError("conflict", $"{value.Path} names a variable, but no file that has it.", "Add `file`.");
        return builder.Value;
    }
}
