using System.Text.Json.Nodes;
using Gantry.Compose.Writing;
using Gantry.Model.Stacks;

namespace Gantry.Compose;

/// <summary>
/// A generated compose file with one service. It checks nothing: the reader does, as for a file that a user wrote. A path
/// names a key of the service, with dots between the levels, such as <c>deploy.replicas</c>.
/// </summary>
public sealed class SingleServiceFile
{
    private static readonly string[] Sections = ["networks", "volumes", "secrets", "configs"];

    private readonly JsonObject _root;
    private readonly JsonObject _service;

    private SingleServiceFile(JsonObject root) =>
        (_root, _service) = (root, root["services"]!.AsObject().Single().Value!.AsObject());

    public string StackName => $"{_root["name"]}";

    /// <summary>The stack has the name of the service, in lower case and without dots.</summary>
    public static SingleServiceFile Create(string service) =>
        new(
            new JsonObject
            {
                ["name"] = service.ToLowerInvariant().Replace('.', '-'),
                ["services"] = new JsonObject { [service] = new JsonObject() },
            }
        );

    /// <param name="json">The output of <see cref="ComposeFileWriter"/> for a stack with one service.</param>
    public static SingleServiceFile Parse(string json) => new(JsonNode.Parse(json)!.AsObject());

    /// <summary>Returns a text that interpolation leaves unchanged.</summary>
    public static JsonNode Quote(string text) => ComposeDocumentBuilder.WriteText(text);

    /// <param name="value">Null removes the key.</param>
    public void Set(string path, JsonNode? value)
    {
        var (parent, key) = GetParent(path);
        if (value is null)
            parent.Remove(key);
        else
            parent[key] = value;
    }

    /// <summary>Returns the mapping at a path, after creating it if necessary.</summary>
    public JsonObject GetMap(string path)
    {
        var (parent, key) = GetParent(path);
        return GetChild(parent, key);
    }

    /// <summary>Returns the list at a path, after creating it if necessary.</summary>
    public JsonArray GetList(string path)
    {
        var (parent, key) = GetParent(path);
        return (parent[key] ??= new JsonArray()).AsArray();
    }

    /// <summary>Declares a network, volume, secret or config by its name in the cluster, unless the file has it.</summary>
    /// <param name="section">A top-level key, such as <c>volumes</c>.</param>
    /// <returns>The key by which the service refers to it.</returns>
    public string Declare(string section, string name, JsonObject declaration)
    {
        if (FindKey(section, name) is { } known)
            return known;
        var declared = GetChild(_root, section);
        var key = string.Concat(name.Where(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.'));
        while (declared.ContainsKey(key))
            key += "_";
        declaration["name"] = Quote(name);
        declared[key] = declaration;
        return key;
    }

    /// <inheritdoc cref="Declare" path="/param[@name='section']"/>
    /// <returns>Null if the file declares nothing of this name.</returns>
    public string? FindKey(string section, string name) =>
        _root[section]?.AsObject().FirstOrDefault(declared => $"{declared.Value?["name"]}" == name).Key;

    /// <summary>Writes the file as YAML, without empty keys and without the declarations that are no longer used.</summary>
    public Bundle ToBundle()
    {
        foreach (var section in Sections)
        {
            var declared = GetChild(_root, section);
            foreach (var key in declared.Select(member => member.Key).Except(ListReferences(section)).ToList())
                declared.Remove(key);
            if (declared.Count == 0)
                _root.Remove(section);
        }

        RemoveEmptyKeys(_service);
        return new Bundle(
            [new BundleFile("compose.yaml", ComposeFileWriter.Write(_root, ComposeOutputFormat.Yaml))],
            [],
            new Dictionary<string, string>(),
            []
        );
    }

    private static JsonObject GetChild(JsonObject parent, string key) => (parent[key] ??= new JsonObject()).AsObject();

    // An empty command or entrypoint removes that of the image.
    private static void RemoveEmptyKeys(JsonObject map)
    {
        foreach (var (key, value) in map.ToList())
        {
            if (value is JsonObject child)
                RemoveEmptyKeys(child);
            if (value is JsonObject { Count: 0 } or JsonArray { Count: 0 } && key is not ("command" or "entrypoint"))
                map.Remove(key);
        }
    }

    private IEnumerable<string> ListReferences(string section) =>
        section switch
        {
            "networks" => GetMap(section).Select(network => network.Key),
            "secrets" =>
            [
                .. ListSources(section),
                .. GetMap("x-gantry.secret_env").Select(variable => $"{variable.Value}"),
                .. GetList("x-gantry.ingress").Select(route => $"{route?["basic_auth"]}"),
            ],
            _ => ListSources(section),
        };

    private IEnumerable<string> ListSources(string section) => GetList(section).Select(mount => $"{mount?["source"]}");

    private (JsonObject Parent, string Key) GetParent(string path)
    {
        var keys = path.Split('.');
        return (keys[..^1].Aggregate(_service, GetChild), keys[^1]);
    }
}
