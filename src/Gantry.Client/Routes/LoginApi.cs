using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for logins, and for the caller's own account.</summary>
public static class LoginApi
{
    public static ApiRoute<LoginRequest, LoginResponse> LogIn => new(HttpMethod.Post, "/v1/login");
    public static ApiRoute<NoContent> LogOut => new(HttpMethod.Post, "/v1/logout");
    public static ApiRoute<LoginMethods> GetMethods => new(HttpMethod.Get, "/v1/login/methods");
    public static ApiRoute<NoContent> BeginSso => new(HttpMethod.Get, "/v1/login/sso");
    public static ApiRoute<NoContent> FinishSso => new(HttpMethod.Get, "/v1/login/sso/callback");
    public static ApiRoute<SsoTokenRequest, LoginResponse> RedeemSsoCode => new(HttpMethod.Post, "/v1/login/sso/token");
    public static ApiRoute<CallerItem> GetCaller => new(HttpMethod.Get, "/v1/me");
    public static ApiRoute<ChangePasswordRequest, UserItem> ChangePassword => new(HttpMethod.Post, "/v1/me/password");
    public static ApiRoute<TotpRequest, UserItem> ChangeTotp => new(HttpMethod.Post, "/v1/me/totp");
    public static ApiRoute<WebUiAccessResponse> GetWebUiAccess => new(HttpMethod.Post, "/v1/first-user-code");
}
