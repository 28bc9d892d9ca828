using System.Collections.ObjectModel;
using Gantry.Http;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Users;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>Decides whether a request may reach its route. No other code does.</summary>
/// <param name="onRejected">
/// Called with the node that tried to access another node's object: first the kind of object, then the object itself.
/// </param>
internal sealed class RouteAccessCheck(
    Func<HttpContext, Caller?> authenticate,
    CredentialOperations credentials,
    StateStore store,
    TimeProvider time,
    Action<NodeId, string, string> onRejected
)
{
    /// <summary>How soon an open stream ends after its user loses access.</summary>
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromSeconds(2);

    private static readonly string[] TokenNames =
    [
        "token",
        "access_token",
        "api_key",
        "apikey",
        "authorization",
        "bearer",
    ];

    /// <summary>The stack objects that a path can name, each with its ID or identifying name.</summary>
    private static readonly (string Name, Func<Snapshot, string, Caller, (string Id, string? Stack)> Find)[] Items =
    [
        ("service", static (state, text, caller) =>
            state.ResolveService(text, caller) is var found ? ($"{found.Id}", found.Stack) : default
        ),
        ("task", static (state, text, caller) =>
            state.ResolveTask(text, caller) is var found ? ($"{found.Id}", found.Stack) : default
        ),
        ("deployment", static (state, text, caller) =>
            state.ResolveDeployment(text, caller) is var found ? ($"{found.Id}", found.Stack) : default
        ),
        ("volume", static (state, text, _) => (text, state.FindVolume(text)?.Stack)),
        ("network", static (state, text, _) => (text, state.FindNetwork(text)?.Stack)),
    ];

    /// <returns>The IP address of the client; <c>local</c> for the server's socket.</returns>
    public static string GetClientAddress(HttpContext http) => ClientAddress.FromContext(http)?.ToString() ?? "local";

    public Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        // URLs end up in logs, histories and proxies: a token in one is no longer secret.
        if (http.Request.QueryString.HasValue && http.Request.Query.Keys.Any(IsTokenName))
            throw ApiProblemFactory.CreateUnauthorized(
                "Tokens in the URL are not accepted, because URLs end up in logs. Replace this token, and send the new one as 'Authorization: Bearer TOKEN'."
            );
        RejectAmbiguousLength(http);

        // No route matched, or the method is not allowed. Neither response needs an access check.
        if (http.GetEndpoint()?.Metadata.GetMetadata<RouteMetadata>() is not { } metadata)
            return next(http);
        var caller = metadata.Access == AccessLevel.Public ? null : Admit(http, metadata);
        http.Features.Set(caller);
        if (http.Request.QueryString.HasValue && !metadata.AcceptsAnyQuery)
            RejectUnknownParameters(http.Request, metadata);
        RejectUnsupportedPrecondition(http.Request, metadata);
        return caller is null ? ServePublicAsync(http, next) : ServeAsync(http, next, caller);
    }

    private async Task ServePublicAsync(HttpContext http, RequestDelegate next)
    {
        var body = await PublicRequestBody.ReadAsync(http, RequestParser.MaxPublicBodyBytes, time);
        http.Request.Body = new MemoryStream(body);
        await next(http);
    }

    private Task ServeAsync(HttpContext http, RequestDelegate next, Caller caller)
    {
        ConnectionBudget.Exempt(http);
        if (caller.Credential is { } credential)
            return InvokeWithCredentialAsync(http, next, credential, caller);
        return http.Features.Get<AuthenticatedCaller>()?.HasLostAccess is { } hasLostAccess
            ? InvokeUntilAsync(http, next, hasLostAccess)
            : next(http);
    }

    private async Task InvokeWithCredentialAsync(
        HttpContext http,
        RequestDelegate next,
        CredentialId credential,
        Caller caller
    )
    {
        await credentials.RecordUseAsync(credential, http.Features.Get<RequestSignature>(), http.RequestAborted);
        await InvokeUntilAsync(http, next, () => HasLostAccess(credential, caller));
    }

    /// <summary>Serves the request, and aborts it when its caller loses access.</summary>
    private async Task InvokeUntilAsync(HttpContext http, RequestDelegate next, Func<bool> hasLostAccess)
    {
        await using var check = time.CreateTimer(_ => AbortIfLost(), null, RecheckInterval, RecheckInterval);
        await next(http);

        void AbortIfLost()
        {
            if (hasLostAccess())
                http.Abort();
        }
    }

    /// <summary>Whether the credential was revoked, or its user may do less than when the request began.</summary>
    private bool HasLostAccess(CredentialId credential, Caller begun) =>
        credentials.FindCurrentCaller(credential) is not { } now
        || now.GetAccessLevel(begun.Stack) < begun.Access
        || begun.Stacks.Any(s => now.GetAccessLevel(s.Key) < s.Value)
        || begun.AllowRules.Except(now.AllowRules).Any()
        || begun.CrossStackRules.Except(now.CrossStackRules).Any();

    private Caller Admit(HttpContext http, RouteMetadata metadata)
    {
        var caller = http.Features.Get<AuthenticatedCaller>()?.Caller
            ?? authenticate(http)
            ?? throw CreateUnauthenticatedError(http, metadata);
        caller = caller with { Address = GetClientAddress(http) };

        // Set before the check, so that a denied request can be attributed to its caller.
        http.Features.Set(caller);
        if (metadata.Access == AccessLevel.Node || caller.Access == AccessLevel.Node)
            return JoinNode(http, metadata, caller);
        if (caller.IsBrowser && IsMutating(http, metadata) && !IsOwnPage(http.Request))
            throw ApiProblemFactory.CreateForbidden(
                "This request was sent by a page of another website, which cannot use your login to Gantry. Use an API token instead."
            );
        return caller.Access >= metadata.Access ? caller : AdmitToStacks(http, metadata, caller);
    }

    private ApiProblemException CreateUnauthenticatedError(HttpContext http, RouteMetadata metadata)
    {
        if (
            http.Features.Get<RequestSignature>() is { } signature
            && credentials.GetEarliestSignatureTime(signature.Key) is var earliest
            && signature.Time < earliest
        )
        {
            http.Response.Headers[RequestSignature.EarliestTimeHeader] = $"{earliest}";
            return ApiProblemFactory.CreateUnauthorized(
                $"The request was signed before the server restarted or the leader changed. Sign it again, with a time of at least {earliest}."
            );
        }

        if (
            $"{http.Request.Headers.Authorization}".StartsWith(
                RequestSignature.Scheme,
                StringComparison.OrdinalIgnoreCase
            )
        )
            return ApiProblemFactory.CreateUnauthorized(
                $"The signature was refused. {DescribeRefusal(http.Features.Get<RequestSignature>())}"
            );
        if (credentials.FirstUserCode is not null)
            http.Response.Headers[LoginRequest.FirstUserHeader] = "required";
        return ApiProblemFactory.CreateUnauthorized(
            metadata.Access == AccessLevel.Node
                ? "Only nodes can use this path. Connect with the certificate that the node received when it joined."
                : "Authentication required: send a valid token as 'Authorization: Bearer TOKEN'."
        );
    }

    // A stranger must not learn which keys exist, so the causes that depend on the key share one message.
    private string DescribeRefusal(RequestSignature? signature)
    {
        if (signature is null)
            return $"The header must have the form '{RequestSignature.Scheme} key=ID,time=TIME,nonce=NONCE,body=HASH,signature=SIGNATURE'.";
        var now = time.GetUtcNow();
        var clock = $"The server's time is {now.ToUnixTimeSeconds()} ({now:u}).";
        return signature.IsTimely(now)
            ? $"It does not match the request and the secret of access key {signature.Key}, its nonce was used before, or that key is not valid. {clock}"
            : $"Its time, {signature.Time}, may differ from the server's by {RequestSignature.MaxClockSkew.TotalSeconds} s at most. {clock} Correct the clock, and sign the request again.";
    }

    private static bool IsMutating(HttpContext http, RouteMetadata metadata) =>
        metadata.Access > AccessLevel.Read
        || http.Request.Method != HttpMethods.Get
        || http.WebSockets.IsWebSocketRequest;

    private Caller AdmitToStacks(HttpContext http, RouteMetadata metadata, Caller caller)
    {
        var stack = caller.Stacks.Count > 0 ? FindStack(http, metadata, caller) : null;
        if (
            stack is null
            && metadata.ForStacks != StackScopedRoleAccess.None
            && caller.Stacks.Values.Any(a => a >= metadata.Access)
        )
            return caller;
        return stack is null ? throw CreateForbiddenError(caller, metadata) : AdmitTo(stack, http, metadata, caller);
    }

    private static Caller AdmitTo(string stack, HttpContext http, RouteMetadata metadata, Caller caller)
    {
        if (caller.GetAccessLevel(stack) is var access && access >= metadata.Access)
            return caller with
            {
                Access = access,
                Stack = stack,
                Stacks = ReadOnlyDictionary<string, AccessLevel>.Empty,
                WithAllRoles = caller,
            };

        // Do not reveal the names of objects that the caller may not see.
        throw access >= AccessLevel.Read
            ? ApiProblemFactory.CreateForbidden(
                $"{caller.Subject} has permission to {DescribeAccess(access)} in stack {stack}, but this request requires permission to {DescribeAccess(metadata.Access)}."
            )
            : CreateNotFoundError(http, caller);
    }

    private static ApiProblemException CreateNotFoundError(HttpContext http, Caller caller) =>
        ApiProblemFactory.CreateNotFound(
            $"'{http.Request.Path}' not found, or {caller.Name} has no access to it. Check the name of the stack; in a project, set it with -p."
        );

    private static ApiProblemException CreateForbiddenError(Caller caller, RouteMetadata metadata) =>
        ApiProblemFactory.CreateForbidden(
            caller.Access > AccessLevel.Self
                ? $"{caller.Subject} has permission to {DescribeAccess(caller.Access)}, but this request requires permission to {DescribeAccess(metadata.Access)}."
                : $"{caller.Subject} has {(caller.Stacks.Count == 0 ? "no role" : $"roles in {string.Join(", ", caller.Stacks.Keys.Order(StringComparer.Ordinal))} only")}, but this request requires permission to {DescribeAccess(metadata.Access)} in the whole cluster."
        );

    /// <summary>
    /// Finds the stack that a request refers to. The object name in the path is replaced by its ID, so that the handler
    /// cannot resolve the name to a different object later.
    /// </summary>
    /// <returns>Null if the request concerns more than one stack.</returns>
    /// <exception cref="ApiProblemException">There is nothing of that name that the caller may see.</exception>
    private string? FindStack(HttpContext http, RouteMetadata metadata, Caller caller)
    {
        var values = http.Request.RouteValues;
        if (http.Request.Path.StartsWithSegments("/v1/stacks") && values.ContainsKey("name"))
            return http.GetRouteText("name");
        if (Array.Find(Items, i => values.ContainsKey(i.Name)) is not { Name: { } name, Find: { } find })
            return
                metadata.Query.Any(q => q.Name == "stack")
                && http.Request.Query["stack"].ToString() is { Length: > 0 } requested
                ? requested
                : null;
        var (id, stack) = find(store.Current, http.GetRouteText(name), caller);
        values[name] = id;
        return stack ?? throw CreateNotFoundError(http, caller);
    }

    // Browsers send cookies with cross-origin requests too, but always identify the origin.
    private static bool IsOwnPage(HttpRequest request) =>
        request.Headers.Origin.ToString() is { Length: > 0 } origin
            ? origin == $"{request.Scheme}://{request.Host}"
            : request.Headers["Sec-Fetch-Site"] == "same-origin";

    private Caller JoinNode(HttpContext http, RouteMetadata metadata, Caller caller)
    {
        if (caller.Node is not { } node)
            throw ApiProblemFactory.CreateForbidden($"{caller.Name} is not a node: only nodes can use the worker API.");
        var requested =
            metadata.Access == AccessLevel.Node
                ? $"the worker API of node {http.GetRouteText("node")}"
                : $"{http.Request.Method} {http.Request.Path}";
        if (metadata.Access == AccessLevel.Node && http.GetRouteText("node") == node.ToString())
            return caller;
        onRejected(
            node,
            metadata.Access == AccessLevel.Node ? "another's link" : "control API",
            $"It requested {requested}."
        );
        throw ApiProblemFactory.CreateForbidden(
            $"The certificate of a node only gives access to the worker API of that node, but node {node} requested {requested}. This was recorded as an event."
        );
    }

    private static void RejectAmbiguousLength(HttpContext http)
    {
        if (!RequestFraming.IsAmbiguous(http.Request))
            return;
        http.Response.Headers.Connection = "close";
        throw ApiProblemFactory.CreateInvalidRequest(RequestFraming.AmbiguousMessage);
    }

    // If a misspelt dryRun were ignored, the change would really be made.
    private static void RejectUnknownParameters(HttpRequest request, RouteMetadata metadata)
    {
        foreach (var name in request.Query.Keys)
        {
            if (metadata.Query.Any(known => string.Equals(known.Name, name, StringComparison.OrdinalIgnoreCase)))
                continue;
            var known =
                metadata.Query.Count > 0
                    ? $"Parameters: {string.Join(", ", metadata.Query.Select(q => q.Name))}."
                    : "This path has no query parameters.";
            throw ApiProblemFactory.CreateInvalidRequest(
                $"Unknown query parameter '{name}' for {request.Method} {request.Path}. {known}"
            );
        }
    }

    // If a precondition were ignored, the change would be made although the client did not want it.
    private static void RejectUnsupportedPrecondition(HttpRequest request, RouteMetadata metadata)
    {
        if (
            metadata.Access > AccessLevel.Read
            && request.Headers.IfNoneMatch.Count > 0
            && !metadata.Headers.Any(h => h.Name == "If-None-Match")
        )
            throw ApiProblemFactory.CreateInvalidRequest(
                $"{request.Method} {request.Path} does not support If-None-Match, because it does not create anything. Remove the header, or send If-Match with an ETag."
            );
    }

    private static bool IsTokenName(string name) => TokenNames.Contains(name, StringComparer.OrdinalIgnoreCase);

    private static string DescribeAccess(AccessLevel access) =>
        access switch
        {
            AccessLevel.Public => "read public information",
            AccessLevel.Self => "do nothing",
            AccessLevel.Read => "read",
            AccessLevel.Write => "change stacks",
            AccessLevel.Operate => "manage nodes",
            AccessLevel.Admin => "administer the cluster",
            AccessLevel.Node => "act as a node",
            _ => throw new ArgumentOutOfRangeException(nameof(access), access, "No such access."),
        };
}
