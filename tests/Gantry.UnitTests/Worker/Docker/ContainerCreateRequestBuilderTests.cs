using System.Reflection;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.UnitTests.Worker.Docker;

/// <summary>
/// Tests that no spec member is silently dropped on the way to the engine, as <c>ComposeKeyTests</c> does for the
/// model. Each member has a row with its exact effect on the create body.
/// </summary>
public sealed class ContainerCreateRequestBuilderTests
{
    // Relaxed escaping keeps addresses and quotes readable.
    private static readonly JsonSerializerOptions Plain = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static TheoryData<string, string, string> Table => [.. ContainerBodyRows.All];

    [Fact]
    public void Every_spec_member_has_a_test_case() =>
        Assert.Equal(
            Members(typeof(ContainerSpec), "").Order(StringComparer.Ordinal),
            ContainerBodyRows.All.Select(r => r.Member).Distinct().Order(StringComparer.Ordinal)
        );

    [Theory]
    [MemberData(nameof(Table))]
    public void Each_spec_member_changes_the_expected_request_fields(string member, string spec, string body)
    {
        var specified = JsonNode.Parse(spec)!.AsObject();
        Assert.Contains(member, Paths(specified, ""));
        specified.TryAdd("image", JsonValue.Create("web:1"));
        var read = JsonSerializer.Deserialize(specified, JsonWithoutDefaults.GetTypeInfo<ContainerSpec>())!;
        Assert.Empty(
            Paths(specified, "")
                .Except(Paths(JsonSerializer.SerializeToNode(read, ModelJsonContext.Default.ContainerSpec), ""))
        );

        var changed = Diff(Body(new ContainerSpec("web:1")), Body(read));

        Assert.Equal(body, changed.ToJsonString(Plain));
    }

    [Fact]
    public void A_minimal_spec_leaves_all_but_restart_policy_and_stop_timeout_to_image_and_engine_defaults()
    {
        const string Written = """
            {
              "HostConfig": {"Dns": ["10.128.0.1"], "RestartPolicy": {"Name": "no", "MaximumRetryCount": 0}},
              "Image": "web@sha256:7",
              "Env": [],
              "Labels": {
                "dev.gantry.cluster": "c1", "dev.gantry.stack": "shop", "dev.gantry.service": "web", "dev.gantry.task": "bbbbbbbbbbbbbbbb",
                "dev.gantry.slot": "3", "dev.gantry.revision": "4", "dev.gantry.spec-hash": "hash",
                "com.docker.compose.project": "shop", "com.docker.stack.namespace": "shop", "com.docker.swarm.service.name": "shop_web"
              },
              "StopTimeout": 10
            }
            """;

        Assert.Equal(
            JsonNode.Parse(Written)!.ToJsonString(Plain),
            Body(new ContainerSpec("web:1")).ToJsonString(Plain)
        );
    }

    [Fact]
    public void A_mount_of_a_kind_from_a_newer_manager_is_refused()
    {
        var spec = new ContainerSpec("web:1") { Mounts = [new Mount(MountType.Unrecognized, null, "/m")] };

        Assert.Contains("'/m'", Assert.Throws<NotSupportedException>(() => Body(spec)).Message);
    }

    private static JsonObject Body(ContainerSpec spec)
    {
        var ids = IdGenerator.CreateSeeded(3);
        var task = new AssignedTask(
            TaskId.Parse(new string('b', 16)),
            "shop",
            "web",
            ids.CreateServiceId(),
            Slot: 3,
            Revision: 4,
            "hash",
            "web@sha256:7",
            spec,
            DesiredTaskState.Running,
            TaskState.Assigned
        );
        var body = ContainerCreateRequestBuilder.Build(task, "c1", task.Image, ["10.128.0.1"]);
        return JsonSerializer.SerializeToNode(body, DockerJsonContext.Default.CreateContainerRequest)!.AsObject();
    }

    /// <summary>Returns the added and changed members, and the removed members as null.</summary>
    private static JsonObject Diff(JsonObject before, JsonObject after)
    {
        var changed = new JsonObject();
        foreach (var (name, value) in after.Where(a => !JsonNode.DeepEquals(a.Value, before[a.Key])))
            changed[name] =
                value is JsonObject inner && before[name] is JsonObject old ? Diff(old, inner) : value?.DeepClone();
        foreach (var (name, _) in before.Where(b => !after.ContainsKey(b.Key)))
            changed[name] = null;
        return changed;
    }

    private static IEnumerable<string> Members(Type type, string prefix)
    {
        foreach (var property in type.GetProperties(BindingFlags.Public | BindingFlags.Instance).Where(p => p.CanWrite))
        {
            var path = prefix + JsonNamingPolicy.CamelCase.ConvertName(property.Name);
            var held =
                property.PropertyType is { IsGenericType: true } list
                && list.GetGenericTypeDefinition() == typeof(IReadOnlyList<>)
                    ? list.GetGenericArguments()[0]
                    : property.PropertyType;
            if (held is { IsClass: true, Namespace: "Gantry.Model.Services" })
            {
                foreach (var inner in Members(held, path + "."))
                    yield return inner;
            }
            else
            {
                yield return path;
            }
        }
    }

    private static IEnumerable<string> Paths(JsonNode? node, string at) =>
        node switch
        {
            JsonObject fields => fields.SelectMany(f =>
                Paths(f.Value, at.Length == 0 ? f.Key : $"{at}.{f.Key}")
                    .Append(at.Length == 0 ? f.Key : $"{at}.{f.Key}")
            ),
            JsonArray items => items.SelectMany(i => Paths(i, at)),
            _ => [],
        };
}
