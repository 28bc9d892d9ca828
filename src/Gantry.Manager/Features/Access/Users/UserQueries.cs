using Gantry.Model.Api;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>Looks up users. Pure.</summary>
internal static class UserQueries
{
    /// <summary>Whether the first user was created. Those of programs do not count: nobody logs in with them.</summary>
    public static bool HasFirstUser(this Snapshot state) =>
        state.Users.Any(user =>
            user.Name != MonitorStatus.User && user is not { IsForTokens: true, PasswordHash: null }
        );
}
