using Gantry.Manager.Changes;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Sources;
using Gantry.Model.Users;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Features.Access.Users;

/// <summary>The administrator <c>ann</c> has a password. The group <c>team</c> of viewers has the member <c>bob</c>.</summary>
public sealed class UserOperationsTests : IAsyncLifetime
{
    private static readonly RequestContext ByAnn = new(new Actor("ann"));
    private static readonly RoleGrant Admin = new(Role.Admin);
    private static readonly RoleGrant Viewer = new(Role.Viewer);
    private static readonly TrustRule Trust = new(
        "https://ci.example",
        "gantry",
        new Dictionary<string, string> { ["repository"] = "shop" }
    );

    private readonly ManualTime _time = new();
    private readonly IdGenerator _ids = IdGenerator.CreateSeeded(1);
    private StateStore _store = null!;
    private UserOperations _users = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private DateTimeOffset Now => _time.GetUtcNow();

    private User Ann => _store.Current.FindUser("ann")!;

    private User Bob => _store.Current.FindUser("bob")!;

    public async ValueTask InitializeAsync()
    {
        _store = await StateStore.OpenAsync(new MemoryBackend(), _ids, _time, NullLogger<StateStore>.Instance, Ct);
        _users = new UserOperations(_store, _time);
        await PutAsync(new User("ann", [Admin], Now) { PasswordHash = "hash" });
        await PutAsync(new UserGroup("team", [Viewer], Now));
        await PutAsync(new User("bob", [], Now) { Groups = ["team"] });
    }

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Theory]
    [InlineData("a user name with a space", "not a valid user name")]
    [InlineData("a reserved user name", "not a valid user name")]
    [InlineData("a second first user", "Users already exist")]
    [InlineData("an unknown group", "not found")]
    [InlineData("a user without a role", "at least one role")]
    [InlineData("a role in a stack without a name", "is not a role")]
    [InlineData("a valid and an invalid trust rule", "needs an audience")]
    [InlineData("a valid and an invalid allow rule", "nonsense")]
    [InlineData("an invitation without an address", "An invited user")]
    [InlineData("an invitation with a group", "An invited user")]
    [InlineData("a group name with a space", "not a valid name")]
    [InlineData("a group without a role", "at least one role")]
    [InlineData("the removal of a group with a member", "still has members: bob.")]
    public async Task An_invalid_change_of_an_account_is_refused(string change, string expected)
    {
        var refusal = await Assert.ThrowsAsync<ApiProblemException>(() =>
            change switch
            {
                "a user name with a space" => StoreAsync("a b", new([Viewer])),
                "a reserved user name" => StoreAsync("local", new([Viewer])),
                "a second first user" => _users.CreateFirstAsync("a-long-password", new Actor("eve"), Ct).AsTask(),
                "an unknown group" => StoreAsync("bob", new(Groups: ["other"])),
                "a user without a role" => StoreAsync("bob", new(Groups: [])),
                "a role in a stack without a name" => StoreAsync("bob", new([new(Role.Viewer, "")])),
                "a valid and an invalid trust rule" => StoreAsync(
                    "bob",
                    new() { TrustAdd = [Trust, Trust with { Audience = "" }] }
                ),
                "a valid and an invalid allow rule" => StoreAsync("bob", new(AllowAdd: ["pid=host", "nonsense"])),
                "an invitation without an address" => StoreAsync("eve", new([Viewer]) { Invite = true }),
                "an invitation with a group" => StoreAsync("eve@example.com", new(Groups: ["team"]) { Invite = true }),
                "a group name with a space" => StoreGroupAsync("a b", Viewer),
                "a group without a role" => StoreGroupAsync("team"),
                _ => _users.RemoveGroupAsync("team", ByAnn, Ct).AsTask(),
            }
        );

        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("password", true)]
    [InlineData("token", true)]
    [InlineData("limited token", false)]
    [InlineData("key for polls", false)]
    [InlineData("expired token", false)]
    public async Task An_administrator_is_removed_only_if_another_can_log_in(string login, bool isRemoved)
    {
        await StoreGroupAsync("team", Admin);
        var token = new Credential(_ids.CreateCredentialId(), CredentialKind.Token, "bob", "ci", Now, Now.AddDays(1))
        {
            Roles = login == "limited token" ? [Viewer] : [],
            IsPollOnly = login == "key for polls",
        };
        if (login == "password")
            await PutAsync(Bob with { PasswordHash = "hash" });
        else
            await PutAsync(login == "expired token" ? token with { ExpiresAt = Now } : token);

        await AssertRefusedAsync(!isRemoved, () => _users.RemoveAsync("ann", ByAnn, Ct).AsTask());
    }

    [Theory]
    [InlineData("ann", true)]
    [InlineData("local", false)]
    public async Task Only_the_server_removes_the_last_administrator_even_one_without_a_login(
        string actor,
        bool isRefused
    )
    {
        await PutAsync(Ann with { PasswordHash = null });
        await StoreGroupAsync("empty", Admin);

        await AssertRefusedAsync(isRefused, () => _users.RemoveAsync("ann", new(new Actor(actor)), Ct).AsTask());
    }

    [Theory]
    [InlineData("admins", true)]
    [InlineData("team", false)]
    public async Task The_group_of_the_last_administrator_keeps_its_role(string group, bool isRefused)
    {
        await StoreGroupAsync("admins", Admin);
        await StoreAsync("ann", new([], ["admins"]));

        await AssertRefusedAsync(isRefused, () => StoreGroupAsync(group, new RoleGrant(Role.Deployer)));
    }

    [Fact]
    public async Task A_removal_ends_only_the_join_tokens_and_git_sources_of_that_user()
    {
        foreach (var user in (string[])["ann", "bob"])
        {
            await PutAsync(new JoinToken(_ids.CreateJoinTokenId(), NodeRole.Worker, [], Now, Now.AddDays(1), 1, user));
            await PutAsync(new GitSource(user, new("https://github.com/acme/shop"), []) { Owner = user });
        }

        await _users.RemoveAsync("bob", ByAnn, Ct);

        Assert.Equal("ann", Assert.Single(_store.Current.JoinTokens).CreatedBy);
        Assert.Equal("bob", Assert.Single(_store.Current.GetAll<GitSource>(), source => source.IsOwnerRemoved).Owner);
    }

    [Fact]
    public async Task Another_role_for_a_group_changes_the_roles_of_its_members_only()
    {
        await StoreGroupAsync("team", Viewer, Admin);

        Assert.Equal((null, Now), (Ann.RolesChangedAt, Bob.RolesChangedAt));
    }

    [Fact]
    public async Task An_administrator_stays_logged_in_after_changing_another_user()
    {
        var login = new Credential(
            _ids.CreateCredentialId(),
            CredentialKind.Token,
            "ann",
            "laptop",
            Now,
            Now.AddDays(1)
        )
        {
            Purpose = CredentialPurpose.CliLogin,
        };
        await PutAsync(login);
        _time.Advance(TimeSpan.FromHours(1));
        var call = new RequestContext(new Caller("ann", AccessLevel.Admin) { Credential = login.Id });

        await _users.StoreAsync("eve", new([Viewer]), default, call, Ct);

        Assert.NotNull(_store.Current.Find(login.Id));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_change_keeps_the_invitation_and_ends_one_time_passwords_only_on_request(bool removesTotp)
    {
        await StoreAsync("eve@example.com", new([Viewer]) { Invite = true });
        await PutAsync(_store.Current.FindUser("eve@example.com")! with { TotpSecret = [1] });

        var eve = await StoreAsync("eve@example.com", new() { RemoveTotp = removesTotp });

        Assert.Equal((true, removesTotp), (eve.IsInvited, eve.TotpSecret is null));
    }

    private static async Task AssertRefusedAsync(bool isRefused, Func<Task> change) =>
        Assert.Equal(isRefused ? typeof(ApiProblemException) : null, (await Record.ExceptionAsync(change))?.GetType());

    private async Task PutAsync<T>(T entity)
        where T : class => await _store.UpdateAsync(tx => tx.Put(entity), Ct);

    private Task<User> StoreAsync(string name, PutUserRequest request) =>
        _users.StoreAsync(name, request, default, ByAnn, Ct).AsTask();

    private Task<UserGroup> StoreGroupAsync(string name, params RoleGrant[] roles) =>
        _users.StoreGroupAsync(name, new(roles), default, ByAnn, Ct).AsTask();
}
