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
            ["generate"] = static (d, v) => d.Value = d.Value with { GeneratedLength = v.ReadInt(min: 1) },
            ["stored"] = static (d, v) => d.Value = d.Value with { IsStored = v.ReadBool() ?? false },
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
        if (builder.Value is { IsStored: true } or { GeneratedLength: not null })
            return ToStored(builder.Value, value);
        if (!builder.Value.External)
            SecretSourceParser.Check(
                value,
                Sources,
                " For a value from 'gantry secret set', add `x-gantry: {stored: true}`."
            );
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

    // A file or a variable may stand beside it, so that Compose can still run the project.
    private static SecretSpec ToStored(SecretSpec secret, YamlValue value)
    {
        if (secret is not { External: false, Driver: null, DriverOptions: null, Variable: null })
            value.ReportError(
                "conflict",
                $"{value.Path} is stored for the stack, so it cannot have external, driver or x-gantry.variable.",
                "Remove that key, or remove `stored` and `generate`."
            );
        if (secret.GeneratedLength > SecretGenerator.MaxLength)
            value.ReportError(
                "bad_number",
                $"{value.Path}.x-gantry.generate must be at most {SecretGenerator.MaxLength}.",
                "It is the number of characters, for example 32."
            );
        return secret with { IsStored = true, File = null, Environment = null };
    }
}
