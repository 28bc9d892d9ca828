using Gantry.Manager.Features.Data.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Manager.Features.Data.ProjectFiles;

/// <summary>The service <c>db</c> mounts <c>/srv/shop/data</c> on node <c>one</c>. Its file had written <c>./data</c>.</summary>
public sealed class AdoptedFolderRulesTests
{
    private static readonly Mount Data = new(MountType.Bind, "/srv/shop/data", "/data");

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("the path was absolute", false)]
    [InlineData("another path was relative", false)]
    [InlineData("its node is unknown", false)]
    [InlineData("it moves to another node", false)]
    [InlineData("another folder is on another node", true)]
    [InlineData("it contains another mount", false)]
    [InlineData("it contains another mount, and is read-only", true)]
    public void A_deployer_keeps_a_folder_of_the_project_only_on_its_node(string fact, bool isAllowed)
    {
        var sample = new SampleState();
        var inner = Data with { Source = "/srv/shop/data/conf", Target = "/conf" };
        var data = Data with { ReadOnly = fact.EndsWith("read-only", StringComparison.Ordinal) };
        var deployed = CreateService(fact == "its node is unknown" ? null : "one", data);
        if (fact.StartsWith("it contains", StringComparison.Ordinal))
            sample.Put(
                SampleObjects.Revision(sample.EnsureService("db").Id, 2) with
                {
                    Container = CreateService("one", data, inner).Container,
                }
            );
        var written = fact switch
        {
            "the path was absolute" => data,
            "another path was relative" => inner with { ProjectPath = "./data/conf" },
            _ => data with { ProjectPath = "./data" },
        };
        var next = fact switch
        {
            "it moves to another node" => CreateService("two", data),
            "another folder is on another node" => CreateService("two", inner),
            _ => deployed,
        };

        var rules = AdoptedFolderRules.Find(
            sample.State,
            CreateStack(CreateService(null, written)),
            [deployed],
            CreateStack(next)
        );

        Assert.Equal(isAllowed, rules.Any());
    }

    private static ServiceSpec CreateService(string? node, params Mount[] mounts) =>
        new("db", new ContainerSpec("db") { Mounts = mounts })
        {
            Placement = new(node is null ? [] : [$"node.name=={node}"], []),
        };

    private static StackSpec CreateStack(ServiceSpec service) =>
        new SampleState().Declare("services: {db: {image: db}}") with
        {
            Services = [service],
        };
}
