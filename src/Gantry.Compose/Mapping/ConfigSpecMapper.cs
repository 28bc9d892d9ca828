using Gantry.Compose.Values;
using Gantry.Model.Configs;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of a top-level config.</summary>
internal static class ConfigSpecMapper
{
    private static readonly string[] Sources = ["file", "environment", "content"];

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<ConfigSpec>> Table = new(
        "configs.*",
        new Dictionary<string, Action<ImmutableRecordBuilder<ConfigSpec>, YamlValue>>
        {
            ["content"] = static (d, v) => d.Value = d.Value with { Content = v.ReadScalar() },
            ["environment"] = static (d, v) => d.Value = d.Value with { Environment = v.ReadNonEmptyString() },
            ["external"] = static (d, v) => d.Value = d.Value with { External = v.ReadBool() ?? false },
            ["file"] = static (d, v) => d.Value = d.Value with { File = v.ReadNonEmptyString() },
            ["labels"] = static (d, v) => d.Value = d.Value with { Labels = LabelMapper.Read(v) },
            ["name"] = static (d, v) =>
                d.Value = d.Value with { Name = ExternalResourceMapper.ReadName(v) ?? d.Value.Name },
            ["template_driver"] = static (d, v) => d.Value = d.Value with { TemplateDriver = v.ReadOptionalString() },
        }
    );

    public static ConfigSpec Read(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<ConfigSpec>(new ConfigSpec(""));
        Table.Read(value, builder);
        if (!builder.Value.External)
            SecretSourceParser.Check(value, Sources);
        return builder.Value;
    }
}
