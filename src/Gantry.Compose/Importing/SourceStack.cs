using System.Text.Json.Nodes;
using Gantry.Compose.Writing;
using Gantry.Model.Json;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Importing;

/// <summary>A Swarm stack or a Compose project, and the files that are generated for it.</summary>
public sealed class SourceStack(string name)
{
    /// <summary>The old network keeps its name as long as the import can be undone, and an engine has each name once.</summary>
    public const string NetworkSuffix = "-gantry";

    private const string OverrideHeader = """
        # The old networks still exist on the nodes, so Gantry's have other names.
        # Delete this file once you have removed the old networks.

        """;

    private static readonly string[] Sections = ["networks", "volumes", "configs", "secrets"];

    private readonly SortedDictionary<(string Section, string Name), (string Key, JsonObject Declaration)> _declared =
        new(Comparer<(string Section, string Name)>.Create((a, b) => string.CompareOrdinal($"{a}", $"{b}")));

    public string Name => name;

    public List<SourceService> Services { get; } = [];

    /// <summary>The content of its configs, by name.</summary>
    public SortedDictionary<string, byte[]> Configs { get; } = new(StringComparer.Ordinal);

    /// <summary>What is not carried over, one sentence each.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>Why it cannot be imported, one sentence each.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>Declares a network, volume, config or secret, unless it is declared already.</summary>
    /// <param name="section">A top-level key, such as <c>volumes</c>.</param>
    /// <param name="resource">Its name on the engine.</param>
    /// <returns>The key by which services refer to it.</returns>
    public string Declare(string section, string resource, JsonObject declaration)
    {
        if (_declared.TryGetValue((section, resource), out var known))
            return known.Key;

        var shortName = resource.StartsWith($"{name}_", StringComparison.Ordinal)
            ? resource[(name.Length + 1)..]
            : resource;
        var key = string.Concat(shortName.Where(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.'))
            .TrimStart('_', '-', '.');
        while (key.Length == 0 || _declared.Any(other => other.Key.Section == section && other.Value.Key == key))
            key += "1";
        _declared[(section, resource)] = (key, declaration);
        return key;
    }

    /// <summary>Returns the names on the engine of what a section declares.</summary>
    public IEnumerable<string> GetDeclared(string section) =>
        _declared.Keys.Where(key => key.Section == section).Select(key => key.Name);

    /// <summary>Turns a declaration into a reference to something that this stack does not own.</summary>
    /// <returns>The declaration that it had.</returns>
    public JsonObject MakeExternal(string section, string resource)
    {
        var (key, declaration) = _declared[(section, resource)];
        _declared[(section, resource)] = (key, new JsonObject { ["external"] = true });
        if (section == "configs")
            Configs.Remove(resource);
        return declaration;
    }

    /// <summary>Returns the files. The same input gives the same bytes.</summary>
    public Bundle ToBundle()
    {
        var root = new JsonObject
        {
            ["name"] = name,
            ["services"] = new JsonObject(
                Services
                    .OrderBy(s => s.Name, StringComparer.Ordinal)
                    .Select(s => ComposeDocumentBuilder.CreateMember(s.Name, s.Definition.DeepClone()))
            ),
        };
        var renamed = new JsonObject();
        foreach (
            var ((section, resource), (key, original)) in _declared.OrderBy(d => Array.IndexOf(Sections, d.Key.Section))
        )
        {
            var declaration = CompleteDeclaration(original.DeepClone().AsObject(), section, key, resource);
            if (section == "networks" && !declaration.IsTrue("external"))
                renamed.GetOrAddMap(section)[key] = new JsonObject { ["name"] = resource + NetworkSuffix };

            // The default network needs no declaration.
            if (declaration.Count > 0 || (section, key) != ("networks", "default"))
                root.GetOrAddMap(section)[key] = declaration;
        }

        List<BundleFile> files = [new("compose.yaml", YamlWriter.Write(root))];
        if (renamed.Count > 0)
            files.Add(new BundleFile("compose.override.yaml", OverrideHeader + YamlWriter.Write(renamed)));
        return new Bundle(
            files,
            [.. Configs.Select(config => BundleFile.FromBytes(GetConfigPath(config.Key), config.Value))],
            new Dictionary<string, string>(),
            []
        );
    }

    private JsonObject CompleteDeclaration(JsonObject declaration, string section, string key, string resource)
    {
        var isExternal = declaration.IsTrue("external");
        var fullName = section == "networks" && isExternal ? resource + NetworkSuffix : resource;
        if (fullName != (isExternal ? key : $"{name}_{key}"))
            declaration.SetText("name", fullName);
        if (section == "configs" && !isExternal)
            declaration["file"] = $"./{GetConfigPath(resource)}";
        return declaration;
    }

    private string GetConfigPath(string config) => $"configs/{_declared[("configs", config)].Key}";
}
