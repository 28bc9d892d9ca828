using Gantry.Manager.State;
using Gantry.Model.Api;

namespace Gantry.Manager.Features.Users;

/// <summary>Looks up users. Pure.</summary>
internal static class UserQueries
{
    /// <summary>Whether the first user was created. That of the monitor stack does not count: nobody logs in with it.</summary>
    public static bool HasFirstUser(this Snapshot state) => state.Users.Any(user => user.Name != MonitorStatus.User);
}
