using Gantry.Manager.Changes;
using Gantry.Model.Events;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Transport;

/// <summary>
/// Lists, watches, reads, puts and removes a stored object that a name identifies, with dry runs, preconditions and events.
/// A subclass has only the rules of its resource, and refuses by throwing <see cref="ApiProblemException"/>.
/// </summary>
internal abstract class NamedResourceRoutes<TStored, TBody, TItem>(StateStore store, TimeProvider time) : IApiRoutes
    where TStored : class
    where TItem : class
{
    protected abstract NamedResource<TBody, TItem> Resource { get; }

    protected StateStore Store => store;

    protected TimeProvider Time => time;

    public virtual void Map(ApiRouteTable routes)
    {
        routes.MapList(Resource.List.Route, Resource.List.Summary, _ => CreateList());
        if (Resource.Get is { } get)
            routes.MapItem(get.Route, get.Summary, Read);
        routes.MapMutation(Resource.Put.Route, CreateMetadata(Resource.Put.Summary), PutAsync);
        routes.MapMutation(Resource.Remove.Route, CreateMetadata(Resource.Remove.Summary), RemoveAsync);
    }

    protected abstract TItem ToItem(TStored stored);

    protected abstract string GetName(TItem item);

    /// <summary>Checks the request, and returns what to store. It runs before the transaction, so it may take time.</summary>
    protected abstract Task<TStored> CreateAsync(string name, MutatingApiRequest<TBody> request);

    /// <summary>Returns the object with what it keeps of the one that it replaces.</summary>
    protected virtual TStored Merge(TStored created, TStored previous, TBody body) => created;

    /// <summary>Runs in the transaction, which has the object already.</summary>
    protected abstract ResourceEvent OnPut(Transaction tx, TStored stored, MutatingApiRequest request);

    /// <summary>Runs in the transaction, from which the object is gone already.</summary>
    protected abstract ResourceEvent OnRemoved(Transaction tx, TStored stored, MutatingApiRequest request);

    /// <summary>Returns the response to a put, which can have what is shown only once.</summary>
    protected virtual TItem ToCreatedItem(TStored stored, MutatingApiRequest request) => ToItem(stored);

    protected virtual string NormalizeName(string name) => name;

    /// <summary>Returns the object that the path names.</summary>
    protected TStored Get(HttpContext http, Snapshot state) =>
        state.FindByName<TStored>(ReadName(http))
        ?? throw ApiProblemFactory.CreateNotFound(
            $"There is no {Resource.Noun} '{ReadName(http)}'. List them with '{Resource.ListCommand}'."
        );

    protected void CheckPreconditions(Snapshot state, MutatingApiRequest request)
    {
        if (!Resource.HasETag)
        {
            request.RejectPrecondition($"A {Resource.Noun}");
            return;
        }

        var name = ReadName(request.Http);
        var current = FindRevision(state, name);
        if (request.MustBeNew && current is not null)
            throw ApiProblemFactory.CreatePreconditionFailed(
                $"The {Resource.Noun} '{name}' already exists. Retry without If-None-Match to replace it."
            );
        if (request.GetExpectedRevision(Resource.Noun) is not { } expected || current == expected)
            return;

        var change = current is null ? "was removed" : $"is at revision {current}";
        throw ApiProblemFactory.CreatePreconditionFailed(
            $"The {Resource.Noun} '{name}' {change}, but the request expects revision {expected}. Nothing was changed. Read it again, then retry."
        );
    }

    protected void Record(Transaction tx, ResourceEvent change, Actor actor) =>
        tx.AddEvent(actor.CreateEvent(time.GetUtcNow(), change.Type, $"{actor} {change.Text}."));

    private static ClusterRevision? FindRevision(Snapshot state, string name) =>
        state.GetModifiedRevision(StoredObjectKey.FromName<TStored>(name));

    private string ReadName(HttpContext http) =>
        NormalizeName(http.GetRouteText(Resource.Put.Route.Path.Split('{', '}')[1]));

    private RouteMetadata CreateMetadata(string summary) =>
        new(Resource.ChangeAccess, summary) { Headers = Resource.HasETag ? ApiRouteTable.CreationHeaders : [] };

    private WatchableList<TItem> CreateList() =>
        new(
            state => state.GetAll<TStored>().Select(ToItem),
            GetName,
            (state, name) => state.FindByName<TStored>(name) is { } stored ? ToItem(stored) : null,
            (_, change) => change is ObjectChange.Of<TStored> ? [change.Key.Name] : []
        );

    private (TItem, string?) Read(HttpContext http, Snapshot state) =>
        (ToItem(Get(http, state)), Resource.HasETag ? $"\"{FindRevision(state, ReadName(http))}\"" : null);

    private async Task<TItem> PutAsync(MutatingApiRequest<TBody> request)
    {
        var name = ReadName(request.Http);
        CheckPreconditions(store.Current, request);
        var created = await CreateAsync(name, request);
        return ToCreatedItem(await store.UpdateAsync(Put, request.IsDryRun, request.Aborted), request);

        TStored Put(Transaction tx)
        {
            CheckPreconditions(tx.State, request);
            var stored = tx.State.FindByName<TStored>(name) is { } previous
                ? Merge(created, previous, request.ReadBody())
                : created;
            tx.Put(stored);
            Record(tx, OnPut(tx, stored, request), request.Actor);
            return stored;
        }
    }

    private async Task<TItem> RemoveAsync(MutatingApiRequest request)
    {
        return ToItem(await store.UpdateAsync(Remove, request.IsDryRun, request.Aborted));

        TStored Remove(Transaction tx)
        {
            CheckPreconditions(tx.State, request);
            var stored = Get(request.Http, tx.State);
            tx.Remove(stored);
            Record(tx, OnRemoved(tx, stored, request), request.Actor);
            return stored;
        }
    }
}
