using Gantry.Compose.Values;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Keys that include content from elsewhere. They are resolved and removed before services are mapped.
/// </summary>
internal static class ExtendsAndIncludeMapper
{
    public static readonly ComposeKeyTable<ExtendsDeclaration> ExtendsTable = new(
        "services.*.extends",
        new Dictionary<string, Action<ExtendsDeclaration, YamlValue>>
        {
            ["file"] = static (d, v) => d.File = v.ReadNonEmptyString(),
            ["service"] = static (d, v) => d.Service = v.ReadNonEmptyString(),
        }
    );

    public static readonly ComposeKeyTable<IncludeDeclaration> IncludeTable = new(
        "include[]",
        new Dictionary<string, Action<IncludeDeclaration, YamlValue>>
        {
            ["env_file"] = static (d, v) => d.EnvFiles = v.ReadStringList(),
            ["path"] = static (d, v) => d.Paths = v.ReadStringList(),
            ["project_directory"] = static (d, v) => d.ProjectDirectory = v.ReadNonEmptyString(),
        }
    );
}
