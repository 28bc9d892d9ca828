using Gantry.Manager.Changes;
using Gantry.Manager.Features.Access.Users;
using Gantry.Model.Users;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Manager.Changes;

public sealed class CallerTests
{
    [Theory]
    [InlineData(null)]
    [InlineData("shop")]
    public void A_lower_role_takes_no_access_away(string? stack)
    {
        var user = new User("ada", [new(Role.Operator), new(Role.Viewer, stack)], SampleObjects.Time);

        var caller = UserAccessResolver.Resolve(new SampleState().State, user);

        Assert.Equal(AccessLevel.Operate, caller.GetAccessLevel("shop"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_an_operator_names_an_image_for_all_stacks(bool isOperator)
    {
        var caller = new Caller("ada", isOperator ? AccessLevel.Operate : AccessLevel.Write);

        Assert.Equal(isOperator, caller.CheckImageName("postgres:18") is null);
    }
}
