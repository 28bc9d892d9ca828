namespace Gantry.Manager.Transport;

/// <summary>
/// Routes of the control API. Each feature registers its own, and the host maps all that are registered.
/// </summary>
internal interface IApiRoutes
{
    void Map(ApiRouteTable routes);
}
