using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.NodeOperations;
using Gantry.Model.Registries;
using Gantry.Model.Stacks;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Delivery.RegistryLogins;

/// <summary>The API routes for registry logins. Images that a node has keep running when their login is removed.</summary>
internal sealed class RegistryLoginRoutes(StateStore store, DataKeyCipher cipher, NodeClient nodes, TimeProvider time)
    : NamedResourceRoutes<StoredRegistryLogin, RegistryLoginRequest, RegistryItem>(store, time)
{
    protected override NamedResource<RegistryLoginRequest, RegistryItem> Resource { get; } =
        new("login for registry", "gantry registry ls", AccessLevel.Admin)
        {
            List = (RegistryLoginApi.List, "Returns the registries for which a login is stored."),
            Get = (RegistryLoginApi.Get, "Returns the login for a registry, without its password."),
            Put = (RegistryLoginApi.Put, "Checks and stores a registry login. A dry run does not check it."),
            Remove = (RegistryLoginApi.Remove, "Removes the stored login for a registry."),
            HasETag = true,
        };

    public static string? ValidateHost(string host) =>
        host.Length is > 0 and < 256
        && host.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or ':' or '[' or ']')
            ? null
            : $"'{host}' is not a valid registry host: use a form such as ghcr.io or localhost:5000, without a path.";

    protected override RegistryItem ToItem(StoredRegistryLogin stored) =>
        new(stored.GetName(), stored.Username, stored.UpdatedAt) { Labels = stored.Labels };

    protected override string GetName(RegistryItem item) => item.Host;

    protected override async Task<StoredRegistryLogin> CreateAsync(
        string name,
        MutatingApiRequest<RegistryLoginRequest> request
    )
    {
        var body = request.ReadBody();
        if ((ValidateHost(name) ?? LabelValidator.Validate("A registry login", body.Labels)) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);

        var login = new RegistryLogin(name, body.Username, body.Password);
        var secret = request.IsDryRun ? [] : await CheckAndSealAsync(login, request.Aborted);
        var stored = new StoredRegistryLogin(name, body.Username, secret, Time.GetUtcNow());
        return stored with { Labels = body.Labels ?? stored.Labels };
    }

    protected override StoredRegistryLogin Merge(
        StoredRegistryLogin created,
        StoredRegistryLogin previous,
        RegistryLoginRequest body
    ) => created with { Labels = body.Labels ?? previous.Labels };

    protected override ResourceEvent OnPut(Transaction tx, StoredRegistryLogin stored, MutatingApiRequest request) =>
        new(RegistryEventType.Login, $"logged in to registry {stored.Host} as {stored.Username}");

    protected override ResourceEvent OnRemoved(
        Transaction tx,
        StoredRegistryLogin stored,
        MutatingApiRequest request
    ) => new(RegistryEventType.Removed, $"removed the login for registry {stored.GetName()}");

    private async Task<byte[]> CheckAndSealAsync(RegistryLogin login, CancellationToken ct)
    {
        try
        {
            await nodes.CallAnyAsync(new NodeCommand.CheckLogin(login), ct);
        }
        catch (NodeOperationException ex) when (!ex.IsTransient)
        {
            throw ApiProblemFactory.CreateRegistryLoginFailed(
                $"Registry {login.Host} rejected the login of {login.Username}: {ex.Reason}"
            );
        }

        return cipher.Seal(JsonWithoutDefaults.WriteBytes(login));
    }
}
