using Gantry.Client;
using Gantry.Manager.Changes;
using Gantry.Model.Api;

namespace Gantry.Manager.Transport;

/// <summary>The routes of a <see cref="NamedResourceRoutes{TStored, TBody, TItem}"/>, each with its summary.</summary>
/// <param name="Noun">For messages, in lower case.</param>
/// <param name="ListCommand">What a user runs after a wrong name.</param>
/// <param name="ChangeAccess">Who may put and remove. Each viewer may read.</param>
internal sealed record NamedResource<TBody, TItem>(string Noun, string ListCommand, AccessLevel ChangeAccess)
{
    public required (ApiRoute<ListResponse<TItem>> Route, string Summary) List { get; init; }

    public (ApiRoute<TItem> Route, string Summary)? Get { get; init; }

    public required (ApiRoute<TBody, TItem> Route, string Summary) Put { get; init; }

    public required (ApiRoute<TItem> Route, string Summary) Remove { get; init; }

    /// <summary>Whether changes take <c>If-Match</c> and <c>If-None-Match</c>. Otherwise they refuse an ETag.</summary>
    public bool HasETag { get; init; }
}

/// <param name="Text">What the caller did, without the caller's name: <c>removed the silence of shop</c>.</param>
internal sealed record ResourceEvent(string Type, string Text);
