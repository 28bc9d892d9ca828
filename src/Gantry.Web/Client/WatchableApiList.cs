using Gantry.Client;
using Gantry.Model.Api;

namespace Gantry.Web.Client;

/// <summary>A list of the API that can be watched.</summary>
/// <param name="IdOf">The item's ID in the list's changes.</param>
public sealed record WatchableApiList<T>(ApiRequest<ListResponse<T>> Request, Func<T, string> IdOf)
    where T : class;
