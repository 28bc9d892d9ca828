using System.Text;
using System.Text.Json.Nodes;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Users;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Testing;
using Gantry.Wire;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Features.Access.Users;

/// <summary>Tests which changes of an account end which credentials. The clock stands still.</summary>
public sealed class CredentialRulesTests : IAsyncLifetime
{
    private static readonly RequestContext Local = new(new Actor("local"));
    private static readonly RoleGrant Viewer = new(Role.Viewer);
    private static readonly RoleGrant Deployer = new(Role.Deployer);

    private readonly ManualTime _time = new();
    private readonly Dictionary<string, EncodedCredential> _held = [];
    private StateStore _store = null!;
    private CredentialOperations _credentials = null!;
    private UserOperations _users = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var ids = IdGenerator.CreateSeeded(1);
        _store = await StateStore.OpenAsync(new MemoryBackend(), ids, _time, NullLogger<StateStore>.Instance, Ct);
        _credentials = new CredentialOperations(_store, new DataKeyCipher(new byte[32]), ids, _time);
        _users = new UserOperations(_store, _time);
        await PutGroupAsync(Viewer);

        // No test logs in with this password, and hashing takes long.
        var ann = new User("ann", [Viewer], _time.GetUtcNow()) { Groups = ["team"], PasswordHash = "old" };
        await _store.UpdateAsync(tx => tx.Put(ann), Ct);
        await LogInAsync("browser", CredentialKind.Session);
        await LogInAsync("laptop", CredentialKind.Token);
        await CreateAsync("job", TimeSpan.FromDays(7));
        await CreateAsync("ci", TimeSpan.FromDays(8));
    }

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Theory]
    [InlineData("labels", "browser laptop job ci")]
    [InlineData("roles", "laptop job ci")]
    [InlineData("roles and back", "laptop job ci")]
    [InlineData("groups", "laptop job ci")]
    [InlineData("roles of the group", "laptop job ci")]
    [InlineData("the group again", "browser laptop job ci")]
    [InlineData("password", "job ci")]
    [InlineData("password from the browser", "job ci")]
    [InlineData("password from the laptop", "laptop job ci")]
    [InlineData("another user of that name", "")]
    public async Task A_change_of_the_account_ends_only_the_credentials_that_depend_on_it(string change, string valid)
    {
        foreach (var name in _held.Keys.ToList())
            await CopyAsPreviousBuildAsync(name);

        await ChangeAsync(change);

        // The copy of the laptop's login is another login.
        var validCopies = change == "password from the laptop" ? "job ci" : valid;
        var expected = valid
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Concat(validCopies.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => $"old {name}"))
            .ToList();
        Assert.Equal(expected, ListValid());
        Assert.Equal(expected.Count, _store.Current.Credentials.Count());
    }

    [Fact]
    public async Task A_credential_of_the_previous_build_has_the_same_purpose()
    {
        foreach (var name in _held.Keys.ToList())
            await CopyAsPreviousBuildAsync(name);

        CredentialPurpose[] purposes =
        [
            CredentialPurpose.BrowserLogin,
            CredentialPurpose.CliLogin,
            CredentialPurpose.Job,
            CredentialPurpose.Automation,
        ];
        Assert.Equal([.. purposes, .. purposes], _held.Values.Select(held => _store.Current.Find(held.Id)!.Purpose));
    }

    [Fact]
    public async Task A_second_change_in_the_same_instant_ends_the_logins_after_the_first()
    {
        await ChangeAsync("roles");
        await LogInAsync("second browser", CredentialKind.Session);
        Assert.Contains("second browser", ListValid());

        await ChangeAsync("groups");

        Assert.DoesNotContain("second browser", ListValid());
    }

    [Fact]
    public async Task A_credential_whose_parent_is_gone_is_refused_while_its_record_exists()
    {
        var ann = _store.Current.FindUser("ann")!;

        await _store.UpdateAsync(tx => tx.Put(ann with { CreatedAt = ann.CreatedAt.AddDays(1) }), Ct);

        Assert.Empty(ListValid());
    }

    [Fact]
    public async Task A_login_fails_if_the_password_is_replaced_while_it_is_checked()
    {
        var verified = _store.Current.FindUser("ann");
        await ChangeAsync("password");

        var refusal = await Assert.ThrowsAsync<ApiProblemException>(async () =>
            await _credentials.LogInAsync(new Actor("ann"), CredentialKind.Token, "late", null, Ct, verified)
        );

        Assert.Equal("login_failed", refusal.Problem.Code);
    }

    private List<string> ListValid() =>
        [.. _held.Where(held => _credentials.Authenticate(held.Value) is not null).Select(held => held.Key)];

    private async Task ChangeAsync(string change)
    {
        switch (change)
        {
            case "labels":
                await PutUserAsync(new() { Labels = new Dictionary<string, string> { ["team"] = "shop" } });
                break;
            case "roles":
                await PutUserAsync(new([Deployer]));
                break;
            case "roles and back":
                await PutUserAsync(new([Deployer]));
                await PutUserAsync(new([Viewer]));
                break;
            case "groups":
                await PutUserAsync(new(Groups: []));
                break;
            case "roles of the group":
                await PutGroupAsync(Deployer);
                break;
            case "the group again":
                await PutGroupAsync(Viewer);
                break;
            case "another user of that name":
                await _users.RemoveAsync("ann", Local, Ct);
                await PutUserAsync(new([Viewer]));
                break;
            default:
                var caller = _held.TryGetValue(change.Split(' ')[^1], out var own)
                    ? new RequestContext(_credentials.Authenticate(own)!)
                    : Local;
                await _users.StoreAsync(
                    "ann",
                    new PutUserRequest(Password: "a-new-long-password"),
                    default,
                    caller,
                    Ct
                );
                break;
        }
    }

    private async Task PutUserAsync(PutUserRequest request) =>
        await _users.StoreAsync("ann", request, default, Local, Ct);

    private async Task PutGroupAsync(RoleGrant role) =>
        await _users.StoreGroupAsync("team", new PutUserGroupRequest([role]), default, Local, Ct);

    private async Task LogInAsync(string name, CredentialKind kind) =>
        _held[name] = (await _credentials.LogInAsync(new Actor("ann"), kind, name, lifetime: null, Ct)).Item2;

    private async Task CreateAsync(string name, TimeSpan lifetime)
    {
        var request = new CreateCredentialRequest(CredentialKind.Token, name, LifeSeconds: (int)lifetime.TotalSeconds);
        var laptop = new RequestContext(_credentials.Authenticate(_held["laptop"])!);
        _held[name] = (await _credentials.CreateAsync("ann", request, laptop, Ct)).Item2;
    }

    /// <summary>Adds a credential with the same secret, in the form that builds without a purpose have stored.</summary>
    private async Task CopyAsPreviousBuildAsync(string name)
    {
        var json = JsonNode.Parse(JsonWithoutDefaults.Write(_store.Current.Find(_held[name].Id)))!.AsObject();
        Assert.True(json.Remove("storedPurpose") && json.Remove("parent"));
        var id = IdGenerator.CreateSeeded(100 + _held.Count).CreateCredentialId();
        json["id"] = $"{id}";
        json["isFromLogin"] = name is "browser" or "laptop";
        var stored = new StoredObject(StoredObjectKind.Credential, 1, Encoding.UTF8.GetBytes(json.ToJsonString()));
        var copy = new StoredState(ClusterRevision.First, [stored]).ToSnapshot().Credentials.Single();
        await _store.UpdateAsync(tx => tx.Put(copy), Ct);
        _held[$"old {name}"] = _held[name] with { Id = id };
    }
}
