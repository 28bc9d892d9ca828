using System.Reflection;
using System.Text.Json;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store.Tables;
using Gantry.Wire;

namespace Gantry.UnitTests.Domain;

public sealed class JsonWithoutDefaultsTests
{
    private static readonly Assembly[] Assemblies = [typeof(ServiceSpec).Assembly, typeof(Assignments).Assembly];

    [Fact]
    public void Nondefault_values_survive_a_round_trip()
    {
        var spec = new ServiceSpec(
            "web",
            new ContainerSpec("busybox:1.36") { Command = [], StopGracePeriod = TimeSpan.Zero },
            Replicas: 0
        )
        {
            DependsOn = [new Dependency("db", DependencyCondition.Healthy, Required: false)],
            Restart = new RestartPolicy(RestartCondition.None, MaxAttempts: 0),
        };

        var text = JsonSerializer.Serialize(spec, JsonWithoutDefaults.GetTypeInfo<ServiceSpec>());
        var read = JsonSerializer.Deserialize(text, JsonWithoutDefaults.GetTypeInfo<ServiceSpec>());

        Assert.NotNull(read);
        Assert.Equal(0, read.Replicas);
        Assert.NotNull(read.Container.Command);
        Assert.Empty(read.Container.Command);
        Assert.Equal(TimeSpan.Zero, read.Container.StopGracePeriod);
        Assert.False(Assert.Single(read.DependsOn).Required);
        Assert.Equal(0, read.Restart.MaxAttempts);
    }

    [Fact]
    public void Omitted_members_are_read_as_their_defaults()
    {
        var read = JsonWithoutDefaults.Read<ServiceSpec>("""{"name":"web","container":{"image":"a"}}"""u8);

        Assert.Equal(1, read.Replicas);
        Assert.Empty(read.Container.Environment);
        Assert.Empty(read.Ports);
        Assert.Equal(ComputeResources.None, read.Container.Limits);
        Assert.Equal(RestartPolicy.Default, read.Restart);
    }

    [Fact]
    public void Defaults_are_not_written()
    {
        var text = JsonSerializer.Serialize(new ContainerSpec("a"), JsonWithoutDefaults.GetTypeInfo<ContainerSpec>());

        Assert.Equal("""{"image":"a","limits":{},"reservation":{}}""", text);
    }

    [Fact]
    public void Omitted_nonnullable_members_are_never_null()
    {
        var context = new NullabilityInfoContext();
        HashSet<Type> stored = [];
        foreach (var kind in ObjectTypeRegistry.All)
            AddReachableTypes(kind.Type, stored);
        var offenders =
            from options in ObjectTypeRegistry.All.Select(kind => kind.JsonOptions).Distinct()
            from type in SampleObjects()
            // The context of the API also has responses, which are always written in full.
            where options == JsonWithoutDefaults.Options || stored.Contains(type)
            where options.TypeInfoResolver?.GetTypeInfo(type, options) is not null
            let members = type.GetConstructors()[0]
                .GetParameters()
                .Where(p => !p.HasDefaultValue)
                .Select(p => p.Name)
                .ToHashSet()
            let full = JsonSerializer.SerializeToNode(Instance(type), options.GetTypeInfo(type))
            let read = JsonSerializer.Deserialize(full, options.GetTypeInfo(type))
            from property in type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
            where property.SetMethod is not null && !members.Contains(property.Name)
            where context.Create(property).ReadState == NullabilityState.NotNull && property.GetValue(read) is null
            select $"{type.Name}.{property.Name}";

        Assert.Equal([], offenders);
    }

    // Such a member would be left out when it is zero and read back as its default.
    [Fact]
    public void No_member_outside_a_constructor_has_a_default_other_than_zero()
    {
        var offenders =
            from type in SampleObjects()
            let instance = Instance(type)
            from property in type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
            where property.SetMethod is not null && property.PropertyType.IsValueType
            where type.GetConstructors()[0].GetParameters().All(p => p.Name != property.Name)
            where !Equals(property.GetValue(instance), Activator.CreateInstance(property.PropertyType))
            select $"{type.Name}.{property.Name}";

        Assert.Equal([], offenders);
    }

    [Fact]
    public void An_enum_value_from_a_newer_version_is_read_as_unrecognized()
    {
        var read = JsonSerializer.Deserialize(
            """{"state":"hibernating","at":"2030-01-01T00:00:00Z","mood":"fine"}""",
            JsonWithoutDefaults.GetTypeInfo<ObservedTaskStatus>()
        );

        Assert.Equal(TaskState.Unrecognized, read?.State);
    }

    [Fact]
    public void Lists_with_the_same_items_in_the_same_order_are_equal()
    {
        Assert.True(
            JsonWithoutDefaults.AreEqual(
                [CreateLabelledNetwork("a"), CreateLabelledNetwork("b")],
                [CreateLabelledNetwork("a"), CreateLabelledNetwork("b")]
            )
        );
        Assert.False(
            JsonWithoutDefaults.AreEqual(
                [CreateLabelledNetwork("a"), CreateLabelledNetwork("b")],
                [CreateLabelledNetwork("b"), CreateLabelledNetwork("a")]
            )
        );
        Assert.False(
            JsonWithoutDefaults.AreEqual(
                [CreateLabelledNetwork("a"), CreateLabelledNetwork("b")],
                [CreateLabelledNetwork("a")]
            )
        );

        static NetworkSpec CreateLabelledNetwork(string label) =>
            new("n") { Labels = new Dictionary<string, string> { ["l"] = label } };
    }

    [Fact]
    public void The_hash_of_a_spec_does_not_depend_on_the_order_of_its_environment()
    {
        var one = new ContainerSpec("a")
        {
            Environment = new Dictionary<string, string> { ["A"] = "1", ["B"] = "2" },
        };
        var other = one with
        {
            Environment = new Dictionary<string, string> { ["B"] = "2", ["A"] = "1" },
        };

        Assert.Equal(CanonicalJson.ComputeHash(one), CanonicalJson.ComputeHash(other));
        Assert.NotEqual(CanonicalJson.ComputeHash(one), CanonicalJson.ComputeHash(one with { Command = [] }));
    }

    [Fact]
    public void Ids_round_trip_through_their_sixteen_character_form()
    {
        var id = IdGenerator.CreateSeeded(7).CreateTaskId();

        Assert.Equal(id, TaskId.Parse(id.ToString()));
        Assert.Matches("^[a-z2-7]{16}$", id.ToString());
    }

    private static void AddReachableTypes(Type type, HashSet<Type> found)
    {
        if (!found.Add(type))
            return;
        var members = Assemblies.Contains(type.Assembly)
            ? type.GetProperties().Select(p => p.PropertyType)
            : type.GetGenericArguments();
        foreach (var member in members)
            AddReachableTypes(member, found);
    }

    private static IEnumerable<Type> SampleObjects() =>
        Assemblies
            .SelectMany(assembly => assembly.GetTypes())
            .Where(t =>
                t is { IsPublic: true, IsAbstract: false, IsGenericTypeDefinition: false }
                && t.GetMethod("<Clone>$") is not null
            );

    private static object Instance(Type type)
    {
        var parameters = type.GetConstructors()[0].GetParameters();
        return type.GetConstructors()[0]
            .Invoke([.. parameters.Select(p => p.HasDefaultValue ? GetDefault(p) : GetValue(p.ParameterType))]);
    }

    private static object? GetDefault(ParameterInfo parameter) =>
        parameter.DefaultValue
        ?? (parameter.ParameterType.IsValueType ? Activator.CreateInstance(parameter.ParameterType) : null);

    private static object? GetValue(Type type) =>
        type switch
        {
            _ when type == typeof(string) => "",
            _ when type == typeof(TimeProvider) => TimeProvider.System,
            { IsValueType: true } => Activator.CreateInstance(type),
            { IsArray: true } => Array.CreateInstance(type.GetElementType()!, 0),
            { IsInterface: true } => type.GetGenericArguments() switch
            {
                [var item] => Array.CreateInstance(item, 0),
                var pair => Activator.CreateInstance(typeof(Dictionary<,>).MakeGenericType(pair)),
            },
            _ => Instance(type),
        };
}
