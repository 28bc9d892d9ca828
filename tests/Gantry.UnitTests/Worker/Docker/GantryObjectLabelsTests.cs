using Gantry.Model.Ids;
using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.UnitTests.Worker.Docker;

public sealed class GantryObjectLabelsTests
{
    [Fact]
    public void The_revision_on_an_init_container_is_no_proof_that_the_store_was_set_back()
    {
        var node = IdGenerator.CreateSeeded(1).CreateNodeId();
        var labels = new Dictionary<string, string> { ["dev.gantry.store-revision"] = $"{node} 1 7" };
        Assert.Equal(new FollowedRevision(node, 1, 7), GantryObjectLabels.FindRevision(labels, node));

        labels[GantryObjectLabels.InitForTask] = "task";

        Assert.Null(GantryObjectLabels.FindRevision(labels, node));
    }
}
