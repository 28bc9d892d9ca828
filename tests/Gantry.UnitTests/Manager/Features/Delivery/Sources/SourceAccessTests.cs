using Gantry.Cli.Commands.Access.Users;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Delivery.Sources;
using Gantry.Model.Sources;
using Gantry.Model.Users;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Manager.Features.Delivery.Sources;

public sealed class SourceAccessTests
{
    private readonly SampleState _sample = new();

    [Theory]
    [InlineData("ada", "viewer")]
    [InlineData("ada", "viewer:shop")]
    [InlineData("ada", "viewer,deployer:bank")]
    [InlineData("removed", "admin")]
    public void A_repository_stops_deploying_when_its_owner_may_not(string owner, string rolesOfAda)
    {
        var source = CreateSource(owner, rolesOfAda);

        Assert.Null(SourceAccess.FindCaller(_sample.State, source));
        Assert.Throws<GitException>(() => SourceAccess.ResolveCaller(_sample.State, source));
    }

    [Theory]
    [InlineData("ada", "deployer", "of=ada")]
    [InlineData("ada", "deployer:shop", "of=ada")]
    [InlineData("ada", "operator", "of=ada of=repository")]
    [InlineData("ada", "admin", "of=ada of=repository")]
    // The server's own administrator has set it up.
    [InlineData(null, "viewer", "of=repository")]
    public void A_repository_is_only_a_deployer_of_its_stack(string? owner, string rolesOfAda, string allowRules)
    {
        var source = CreateSource(owner, rolesOfAda);

        var caller = SourceAccess.ResolveCaller(_sample.State, source);

        Assert.Equal(AccessLevel.Write, caller.GetAccessLevel("shop"));
        Assert.False(caller.CanSee("bank"));
        Assert.Equal(allowRules.Split(' '), caller.AllowRules);
    }

    [Theory]
    [InlineData("github.com", "", true)]
    [InlineData("github.com:8443", "", false)]
    [InlineData("followed.example", "", true)]
    [InlineData("followed.example:8443", "", false)]
    [InlineData("new.example", "", false)]
    [InlineData("new.example", "git.host=new.example", true)]
    // The managers themselves need a rule, although a stack follows them.
    [InlineData("127.0.0.1", "", false)]
    public void A_deployer_needs_a_rule_for_an_unknown_host(string host, string rule, bool isAllowed)
    {
        _sample.Put(new GitSource("bank", new("https://followed.example/bank"), []));
        _sample.Put(new GitSource("blog", new("https://127.0.0.1/blog"), []));
        var deployer = new Caller("ada", AccessLevel.Write) { AllowRules = [rule] };

        var refusal = SourceAccess.CheckHost(_sample.State, deployer, GitUrl.TryParse($"https://{host}/shop")!);

        Assert.Equal(isAllowed, refusal is null);
    }

    [Fact]
    public void A_new_user_with_the_name_of_a_removed_owner_gives_the_repository_no_rights()
    {
        var source = CreateSource("ada", "admin") with { IsOwnerRemoved = true };

        Assert.Null(SourceAccess.FindCaller(_sample.State, source));
    }

    private GitSource CreateSource(string? owner, string rolesOfAda)
    {
        _sample.Put(
            new User("ada", UserCommands.ParseRoles([rolesOfAda]), SampleObjects.Time) { AllowRules = ["of=ada"] }
        );
        var settings = new GitSettings("https://github.com/acme/shop") { AllowRules = ["of=repository"] };
        return new GitSource("shop", settings, []) { Owner = owner };
    }
}
